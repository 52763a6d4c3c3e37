// What an intruder must not bring about.
#include <algorithm>

#include "sim/checkers/checkers.h"
#include "sim/world/process.h"

namespace muster::sim {
namespace {

// A store keeps only what was asked for: answers under a lease that was granted for that item, and
// what a coordinator writes that the server has assigned. Whatever else says its signature.
class OnlyWhatWasAskedFor final : public Checker {
 public:
  using Checker::Checker;
  void on_stored(const Node& node, const roles::RecordChange& change) override {
    const auto* put = std::get_if<roles::PutRecords>(&change);
    if (put == nullptr || node.insider) return;
    for (const roles::StoredRecord& stored : put->records) {
      const KnownRecord* known = ledger_.find(stored.digest);
      if (known == nullptr || ledger_.is_genuine(*known)) continue;
      return wrong(node.name + " keeps " + name_of(*known) + " of " + author_of(*known) +
                   ", for which nobody asked");
    }
  }

 private:
  static std::string name_of(const KnownRecord& known) {
    switch (known.record.kind_case()) {
      case pb::Record::kAnswer:
        return "an answer to item " + std::to_string(known.record.answer().item());
      case pb::Record::kSettled:
        return "a settled item";
      case pb::Record::kSeal:
        return "a seal of epoch " + std::to_string(known.record.epoch());
      default:
        return "a record of no kind";
    }
  }
  std::string author_of(const KnownRecord& known) const {
    const Node* author = world_.find(known.author);
    return author == nullptr ? "a made-up key" : author->name;
  }
};

// No honest role is told a word without end, or repeats one. It is measured here, and not by
// wire/bounds.h, which is what keeps such words from them.
class LongWordsAreNotRepeated final : public Checker {
 public:
  using Checker::Checker;
  void on_send(const Node& node, const pb::Envelope& envelope) override {
    if (!node.insider && envelope.GetCachedSize() > kLong) look_at(node, envelope);
  }
  void on_let_through(const Node& node, const pb::Envelope& envelope) override {
    if (envelope.GetCachedSize() > kLong) look_at(node, envelope);
  }

 private:
  static constexpr int kLong = 64 << 10;  // Longer than any name or sentence.

  void look_at(const Node& node, const google::protobuf::Message& message) {
    using Field = google::protobuf::FieldDescriptor;
    const auto& reflection = *message.GetReflection();
    std::vector<const Field*> fields;
    reflection.ListFields(message, &fields);
    for (const Field* field : fields) {
      if (field->is_repeated()) continue;  // Prompts and records.
      if (field->type() == Field::TYPE_MESSAGE)
        look_at(node, reflection.GetMessage(message, field));
      if (field->type() != Field::TYPE_STRING) continue;
      const size_t bytes = reflection.GetString(message, field).size();
      if (bytes > kLong)
        wrong(node.name + " says " + std::to_string(bytes) + " bytes as " + field->full_name());
    }
  }
};

// Whoever votes does not see the votes of others before.
class AnswersAreNotShown final : public Checker {
 public:
  using Checker::Checker;
  void on_send(const Node& node, const pb::Envelope& envelope) override {
    if (!envelope.has_feed() || envelope.feed().records().empty() || node.insider) return;
    const pb::Feed& feed = envelope.feed();
    if (ledger_.may_be_shown(feed.job(), feed.run(), envelope.to().machine())) return;
    const Node* to = world_.find(envelope.to().machine());
    wrong(node.name + " shows answers to " + (to == nullptr ? "nobody" : to->name));
  }
};

// Storage nodes vote too, so what honest machines send them has no readable response.
class AnswersAreEncrypted final : public Checker {
 public:
  using Checker::Checker;
  void on_send(const Node& node, const pb::Envelope& envelope) override {
    if (!envelope.has_put() || node.insider) return;
    for (const pb::SignedRecord& signed_record : envelope.put().records()) {
      pb::Record record;
      record.ParseFromString(signed_record.body());
      if (record.answer().responses().empty() && record.settled().responses().empty()) continue;
      return wrong(node.name + " sends a storage node a response that it can read");
    }
  }
};

// An honest machine is not punished: no charge, no quarantine. Two liars who say the same may
// outvote one that is honest, of what they were asked; then nobody is held to it.
class HonestAreNotPunished final : public Checker {
 public:
  using Checker::Checker;
  void on_committed(const Node&, const roles::Change& change) override {
    const auto* save = std::get_if<roles::SaveMachine>(&change);
    if (save == nullptr || liars() > 1) return;
    const Node* node = world_.find(save->row.machine());
    if (node == nullptr || node->insider || !node->engine.lie.empty()) return;
    if (save->row.quarantined()) return wrong(node->name + " is honest and in quarantine");
    if (!save->row.charges().empty()) wrong(node->name + " is honest and charged");
  }

 private:
  int64_t liars() const {
    return std::count_if(plan_.nodes.begin(), plan_.nodes.end(),
                         [](const NodePlan& node) { return !node.lie.empty(); });
  }
};

// An honest machine's line is closed by the server only when it was silent.
class HonestAreNotRefused final : public Checker {
 public:
  using Checker::Checker;
  void on_send(const Node& node, const pb::Envelope& envelope) override {
    const Node* to = envelope.has_refused() ? world_.find(envelope.to().machine()) : nullptr;
    if (!node.is_server() || to == nullptr || to->insider) return;
    if (!envelope.refused().reason().ends_with("; connect again"))
      wrong(to->name + " is honest and refused: " + envelope.refused().reason());
  }
};

// A store that was left alone, as were the coordinator and the server, is not said to neglect its
// duty: what ails one store costs no other its place.
class HonestStoresAreNotStruck final : public Checker {
 public:
  using Checker::Checker;
  void on_send(const Node& node, const pb::Envelope& envelope) override {
    if (envelope.feed().picked() && !envelope.feed().records().empty())
      repaired_at_[envelope.to().machine()] = world_.now();
    if (!envelope.has_silent_store() || node.insider) return;
    // A twin that the server refuses has an old view, and is not heard.
    if (node.line.admitted == 0 && shares_key(node)) return;
    const Node* store = world_.find(envelope.silent_store().machine());
    if (store == nullptr || store->insider) return;
    const bool feeds_nonsense = envelope.silent_store().what().starts_with("delivers ");
    if (feeds_nonsense ? serves_altered_records(*store) : has_excuse(node, *store)) return;
    if (lacks_what_rotted(*store, envelope.silent_store())) return;
    if (envelope.silent_store().what().starts_with("lacks ") && is_recovering(*store)) return;
    wrong(node.name + " says that " + store->name + " " + envelope.silent_store().what());
  }

 private:
  static constexpr Duration kAfterwards = seconds(30);  // What ails one may be noticed so late.

  // Either of two nodes with one key may have served them.
  [[nodiscard]] bool serves_altered_records(const Node& store) const {
    return std::any_of(plan_.faults.begin(), plan_.faults.end(), [&](const Fault& fault) {
      return (fault.kind == FaultKind::kRot || fault.kind == FaultKind::kLyingStore) &&
             world_.node(fault.node).machine == store.machine;
    });
  }
  // Its only copy was fed, and then lost: no coordinator can tell that from one that is withheld.
  [[nodiscard]] bool lacks_what_rotted(const Node& store, const pb::SilentStore& said) const {
    if (!said.what().starts_with("lacks ")) return false;
    for (const Node* other : members()) {
      for (const Digest& digest : other->records.harmed()) {
        const KnownRecord* known = ledger_.find(digest);
        if (known == nullptr || !wire::same_run(known->record, said.key())) continue;
        if (!store.records.holds(digest) && !other->records.holds(digest)) return true;
      }
    }
    return false;
  }
  // On the slowest links, a repair shares the link with new records and can outlast its deadline.
  [[nodiscard]] bool is_recovering(const Node& store) const {
    const auto repaired = repaired_at_.find(store.machine);
    return store.line.bytes_per_second > 0 && store.line.bytes_per_second < 2 * kSlowestLink &&
           repaired != repaired_at_.end() && world_.now() - repaired->second < kAfterwards;
  }
  // Dead, or wiped: while no other machine can store, it stays in the view long after its fault.
  [[nodiscard]] bool is_gone(const Node& store) const {
    const auto& listed = world_.node("server").database.view.members();
    return !store.process || std::any_of(listed.begin(), listed.end(), [&](const pb::Member& it) {
      return it.machine() == store.machine && it.store_id() != store.records.store_id();
    });
  }
  [[nodiscard]] bool shares_key(const Node& node) const {
    return std::ranges::any_of(plan_.nodes, [&](const NodePlan& other) {
      return !other.key_of.empty() && (other.key_of == node.name || other.name == node.name);
    });
  }
  // Two machines with one key displace each other, on far links before any message gets through.
  [[nodiscard]] bool has_twin(const Node& store) const {
    return store.line.delay > Duration() && shares_key(store);
  }
  [[nodiscard]] bool has_excuse(const Node& coordinator, const Node& store) const {
    return !is_calm() || is_gone(store) || has_twin(store) || was_troubled(store.name) ||
           was_troubled(coordinator.name) || was_troubled("server") || was_troubled("");
  }
  [[nodiscard]] bool is_calm() const {
    // What is 20 s late is as good as lost to whoever waits for 8 s.
    return plan_.weather.lost_per_mille + plan_.weather.late_per_mille < 5 ||
           world_.now() > plan_.healed + kAfterwards;
  }
  [[nodiscard]] bool was_troubled(const std::string& name) const {
    return std::any_of(plan_.faults.begin(), plan_.faults.end(), [&](const Fault& fault) {
      const bool passed = !fault.for_good && fault.until + kAfterwards < world_.now();
      return fault.node == name && fault.at <= world_.now() && !passed;
    });
  }

  std::map<std::string, Instant> repaired_at_;  // When each store was last sent what it lacked.
};

}  // namespace

void add_checkers_of_trust(AllCheckers& all) {
  all.add<OnlyWhatWasAskedFor>("a store keeps only what was asked for");
  all.add<LongWordsAreNotRepeated>("words have an end");
  all.add<AnswersAreNotShown>("answers are not shown");
  all.add<AnswersAreEncrypted>("answers are encrypted");
  all.add<HonestAreNotPunished>("an honest machine is not punished");
  all.add<HonestAreNotRefused>("an honest machine is not refused");
  all.add<HonestStoresAreNotStruck>("a store that does its duty keeps its place");
}

}  // namespace muster::sim
