// A job goes on from where it was, whichever machines have left.

#include <algorithm>
#include <map>
#include <set>
#include <string>
#include <utility>

#include "sim/checkers/checkers.h"
#include "wire/job_limits.h"
#include "wire/job_state.h"
#include "wire/short_id.h"

namespace muster::sim {
namespace {

// Every machine answers what it is asked, in time and as the others do.
bool are_all_machines_sound(const Plan& plan) {
  const auto is_sound = [](const NodePlan& node) {
    const bool is_slow =
        node.per_item > seconds(2) || (node.max_texts > 256 && node.per_item == Duration());
    return node.lie.empty() && node.acts.empty() && node.key_of.empty() && !node.objects_to_model &&
           !node.objects_to_items && !node.always_crashes && node.memory_texts == 0 && !is_slow;
  };
  return std::ranges::all_of(plan.nodes, is_sound) && plan.noise == 0 && !plan.some_items_crash &&
         !plan.some_items_are_impossible;
}

// While a coordinator and enough workers run, some job gets on. That is, a record is acknowledged
// or a job ends.
class NoJobWaitsInVain final : public Checker {
 public:
  using Checker::Checker;
  void on_acknowledged(const KnownRecord&) override { since_ = world_.now(); }
  void on_committed(const Node&, const roles::Change& change) override {
    const auto* save = std::get_if<roles::SaveJob>(&change);
    if (save != nullptr && wire::is_over(save->row.state())) since_ = world_.now();
  }
  void on_send(const Node&, const pb::Envelope& envelope) override {
    if (!is_watching_ || !envelope.has_heartbeat()) return;
    const Instant now = world_.now();
    if (!has_job() || is_troubled() || !has_machines()) since_ = now;
    if (now - since_ <= kMaxWait) return;
    wrong("no job has got on for " + std::to_string(kMaxWait / seconds(1)) + " s");
  }

 private:
  // A quorum wait, the server's grace and a lease that expires fit into it.
  static constexpr Duration kMaxWait = seconds(60);
  static constexpr int kEnoughWorkers = 4;

  // An open job may wait for its client.
  [[nodiscard]] bool has_job() const {
    return std::ranges::any_of(world_.server().database.rows, [](const auto& entry) {
      return !wire::is_over(entry.second.state()) && !entry.second.request().is_open();
    });
  }
  // That a process ends is no excuse.
  [[nodiscard]] bool is_troubled() const {
    const Instant now = world_.now();
    const bool is_rough = plan_.weather.lost_per_mille + plan_.weather.late_per_mille > 0;
    return (is_rough && now < plan_.healed) ||
           std::ranges::any_of(plan_.faults, [&](const Fault& fault) {
             const bool is_end = fault.kind == FaultKind::kKill || fault.kind == FaultKind::kLeave;
             return !is_end && fault.at <= now && (fault.for_good || now < fault.until);
           });
  }
  [[nodiscard]] bool has_machines() const {
    int workers = 0, coordinators = 0;
    for (const auto& [name, node] : world_.nodes()) {
      if (!node->process) continue;
      workers += node->flag == pb::ROLE_FLAG_AUTO ? 1 : 0;
      coordinators += node->flag == pb::ROLE_FLAG_COORDINATOR ? 1 : 0;
    }
    return world_.server().process && coordinators > 0 && workers >= kEnoughWorkers;
  }

  bool is_watching_ = are_all_machines_sound(plan_);
  Instant since_ = world_.now();
};

// A coordinator that takes over a run does not ask for what the database had of it by then. An item
// with all its votes is not granted. A first vote counts towards its item, and a text that has
// begun is granted with a draft or from a later segment.
class StoredAnswersAreUsed final : public Checker {
 public:
  using Checker::Checker;
  void on_send(const Node&, const pb::Envelope& envelope) override {
    if (!is_watching_) return;
    if (envelope.has_assign()) note_stored(envelope.assign().row());
    if (!envelope.has_grant()) return;
    const pb::JobKey& key = envelope.grant().key();
    Stored& stored = stored_[{key.job(), key.run(), key.epoch()}];
    for (const pb::ItemRequests& item : envelope.grant().items()) {
      const uint32_t place = item.item() % stored.items;
      if (stored.settled.contains(place)) wrong(name_of(key.job(), place) + " is asked for again");
      if (item.requests(0).kind() != pb::REQUEST_KIND_GENERATE) continue;
      if (stored.first_voters.erase(place) > 0 && item.drafts().empty() && item.prefix().empty())
        wrong(name_of(key.job(), place) + " is generated again from its beginning");
    }
  }
  void on_acknowledged(const KnownRecord& known) override {
    const pb::Settled& settled = known.record.settled();
    if (!is_watching_ || !known.record.has_settled() || settled.responses(0).token_ids_size() > 0)
      return;
    const auto& voters =
        stored_[{known.record.job(), known.record.run(), known.record.epoch()}].first_voters;
    const auto first = voters.find(settled.item());
    if (first == voters.end()) return;
    const auto is_first = [&](const std::string& digest) {
      const KnownRecord* vote = ledger_.find_vote(known.record, digest);
      return vote != nullptr && vote->author == first->second;
    };
    // An adopted verdict may rest on a copy of the lease. Nobody was asked again then.
    const auto is_new = [&](const std::string& digest) {
      const KnownRecord* vote = ledger_.find_vote(known.record, digest);
      return vote == nullptr || vote->record.epoch() == known.record.epoch();
    };
    if (std::ranges::none_of(settled.votes(), is_first) &&
        std::ranges::any_of(settled.votes(), is_new))
      wrong(name_of(known.record.job(), settled.item()) + " is settled without its first vote");
  }
  // A restored server can reuse epoch numbers, which identify the snapshots here.
  void on_database_lost() override { is_watching_ = false; }

 private:
  struct Stored {
    uint32_t items = 1;
    std::set<uint32_t> settled;
    std::map<uint32_t, std::string> first_voters;
  };

  static std::string name_of(const std::string& job, uint32_t item) {
    return "item " + std::to_string(item) + " of job " + wire::short_id(job);
  }
  static size_t agreeing_votes(const pb::ItemResult& item) {
    return item.segment_votes() > 0 ? item.segment_votes() : static_cast<size_t>(item.votes_size());
  }
  void note_stored(const pb::JobRow& row) {
    const auto [entry, is_new] = stored_.try_emplace({row.job(), row.run(), row.epoch()});
    if (!is_new) return;
    Stored& stored = entry->second;
    stored.items =
        row.request().is_open() ? wire::kMaxOpenJobItems : std::max<uint32_t>(1, row.total_items());
    for (const auto& [index, item] : world_.stored_answers(row)) {
      if (agreeing_votes(item) >= row.request().redundancy()) stored.settled.insert(index);
      if (item.open_votes().empty() || item.open_votes(0).votes().empty()) continue;
      const pb::StoredVote& first = item.open_votes(0).votes(0);
      if (first.late() || item.open_votes(0).is_disputed()) continue;
      stored.first_voters[index] = first.machine();
    }
  }

  bool is_watching_ = are_all_machines_sound(plan_);
  std::map<std::tuple<std::string, uint32_t, uint64_t>, Stored> stored_;  // By job, run and epoch.
};

}  // namespace

void add_checkers_of_progress(AllCheckers& all) {
  all.add<NoJobWaitsInVain>("no job waits while machines are ready");
  all.add<StoredAnswersAreUsed>("a stored answer is not asked for again");
}

}  // namespace muster::sim
