// Which vote gives an item's value.
#include <algorithm>
#include <map>
#include <set>
#include <string>
#include <utility>

#include "sim/checkers/checkers.h"
#include "sim/checkers/read_answers.h"
#include "sim/world/record_entries.h"

namespace muster::sim {
namespace {

// A value has the numbers and the class of the first of its votes. It is not of a class that only
// one untrusted machine has if another of its votes is of the only class that two owners have.
class NobodyGainsByInventingAClass final : public Checker {
 public:
  using Checker::Checker;

  void on_let_through(const Node& node, const pb::Envelope& envelope) override {
    if (envelope.has_ready()) machines_[envelope.ready().numeric_class()].insert(node.machine);
  }

  void on_send(const Node& node, const pb::Envelope& envelope) override {
    on_let_through(node, envelope);
    // A server that has lost its database gives the same epoch again.
    if (envelope.has_assign()) owners_.erase(epoch_key(envelope.assign().row()));
    if (envelope.has_grant()) {
      // The coordinator knows the class of a machine that it gives a lease.
      const Node* worker = world_.find(envelope.to().machine());
      if (worker != nullptr && !worker->insider && !worker->owner.empty())
        owners_[epoch_key(envelope.grant().key())][worker->engine.model_class.name].insert(
            worker->owner);
    }
    if (envelope.from().role() != pb::ROLE_COORDINATOR) return;
    for (const pb::SignedRecord& signed_record : envelope.put().records()) {
      if (!signatures_.insert(signed_record.signature()).second) continue;
      for (const pb::Record& record : record_entries(signed_record)) {
        if (record.has_settled()) look_at(record);
      }
    }
  }

  // No verdict has a vote before it is stored, so its coordinator knew what it had granted by then.
  void on_stored(const Node&, const roles::RecordChange& change) override {
    for (const KnownRecord* known : ledger_.entries_of(change)) {
      const pb::Record& record = known->record;
      if (!record.has_answer()) continue;
      const auto& owners = owners_[epoch_key(record)][record.answer().numeric_class()];
      has_shared_class_.try_emplace(known->digest, owners.size() > 1);
    }
  }

 private:
  void look_at(const pb::Record& record) {
    const pb::Settled& settled = record.settled();
    const KnownRecord* giver = ledger_.find_vote(record, settled.votes(0));
    // A successor writes the same verdict again.
    if (giver == nullptr || !seen_.emplace(settled.votes(0), settled.item()).second) return;
    const std::string item = "item " + std::to_string(settled.item());
    const pb::Answer& answer = giver->record.answer();
    if (answer.numeric_class() != settled.numeric_class() ||
        answer.responses(0).loglikelihood() != settled.responses(0).loglikelihood())
      return wrong(item + " does not have the value of its first vote");
    if (has_other_owners_ || machines_[settled.numeric_class()].size() > 1) return;
    const auto is_shared = [](const auto& entry) { return entry.second.size() > 1; };
    if (std::ranges::count_if(machines_, is_shared) != 1) return;
    for (const std::string& digest : settled.votes()) {
      const KnownRecord* vote = ledger_.find_vote(record, digest);
      if (vote != nullptr && plan_.noise == 0 && vote->record.epoch() == record.epoch() &&
          has_shared_class_[vote->digest] &&
          owners_[epoch_key(record)][vote->record.answer().numeric_class()].size() > 1)
        wrong(item + " has its value from the only machine of class " + settled.numeric_class());
    }
  }

  // A trusted machine is its own owner, and a twin has two.
  bool has_other_owners_ = std::ranges::any_of(
      plan_.nodes, [](const NodePlan& node) { return node.trusted || !node.key_of.empty(); });
  std::map<std::string, std::set<std::string>> machines_;                    // By class.
  std::map<EpochKey, std::map<std::string, std::set<std::string>>> owners_;  // Likewise.
  std::map<Digest, bool> has_shared_class_;                                  // By answer.
  std::set<std::string> signatures_;
  std::set<std::pair<std::string, uint32_t>> seen_;  // Votes and items.
};

}  // namespace

void add_checkers_of_classes(AllCheckers& all) {
  all.add<NobodyGainsByInventingAClass>("a value comes from the first class");
}

}  // namespace muster::sim
