// What may rest on one vote: a trusted machine's answers, and provisional scores.
#include <algorithm>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <tuple>
#include <utility>

#include "sim/checkers/checkers.h"
#include "wire/job_state.h"
#include "wire/runs/redundancy.h"

namespace muster::sim {
namespace {

// An answer stands alone only where the job allows it. Under --redundancy trusted, its machine is
// trusted and has not been charged in the run.
class LoneAnswersAreTrusted final : public Checker {
 public:
  using Checker::Checker;

  void on_send(const Node&, const pb::Envelope& envelope) override {
    if (envelope.has_assign())
      requests_[envelope.assign().row().job()] = envelope.assign().row().request();
    if (envelope.has_remove_machine_reply()) {
      // A commit with an unknown outcome is reported as failed, and the operator must repeat it.
      const pb::RemoveMachineReply& reply = envelope.remove_machine_reply();
      if (reply.has_failure()) distrusted_.erase(unanswered_);
      if (reply.has_failure() || reply.machine() == unanswered_) unanswered_.clear();
    }
    if (!envelope.has_report_charge()) return;
    const pb::Charge& charge = envelope.report_charge().charge();
    charged_.try_emplace({charge.job(), charge.run(), charge.machine()}, world_.now());
  }

  void on_committed(const Node&, const roles::Change& change) override {
    const auto* save = std::get_if<roles::SaveMachine>(&change);
    if (save == nullptr || !save->row.has_trusted() || save->row.trusted()) return;
    if (distrusted_.try_emplace(save->row.machine(), world_.now()).second)
      unanswered_ = save->row.machine();
  }

  // A restored database may be from before a machine lost its trust.
  void on_database_lost() override {
    const auto& rows = world_.server().database.machines;
    std::erase_if(distrusted_, [&](const auto& entry) {
      return rows.contains(entry.first) && rows.at(entry.first).trusted();
    });
  }

  void on_stored(const Node&, const roles::RecordChange& change) override {
    for (const KnownRecord* known : ledger_.entries_of(change)) {
      const pb::Settled& settled = known->record.settled();
      if (!settled.trusted_alone() || !ledger_.is_genuine(*known)) continue;
      // A successor writes the same verdict again.
      if (seen_.emplace(settled.votes(0), settled.item()).second) look_at(known->record);
    }
  }

 private:
  void look_at(const pb::Record& record) {
    const pb::JobRequest& request = requests_[record.job()];
    const std::string item = "item " + std::to_string(record.settled().item());
    if (!wire::has_lone_voters(request)) return wrong(item + " stands alone in a job of two votes");
    if (!request.trusted_alone()) return;
    bool has_trusted_vote = false;
    for (const std::string& digest : record.settled().votes()) {
      const KnownRecord* vote = ledger_.find_vote(record, digest);
      has_trusted_vote |= vote != nullptr && may_stand_alone(record, vote->author);
    }
    if (!has_trusted_vote) wrong(item + " stands on the answer of a machine that is not trusted");
  }

  [[nodiscard]] bool may_stand_alone(const pb::Record& record, const std::string& machine) const {
    const bool was_trusted = std::ranges::any_of(plan_.nodes, [&](const NodePlan& node) {
      return node.trusted && world_.node(node.name).machine == machine;
    });
    return was_trusted && !is_known_by_now(distrusted_, machine) &&
           !is_known_by_now(charged_, {record.job(), record.run(), machine});
  }

  // Under faults, a coordinator may hear of a change arbitrarily late.
  template <typename Key>
  [[nodiscard]] bool is_known_by_now(const std::map<Key, Instant>& changes, const Key& key) const {
    constexpr Duration kNoticedWithin = seconds(5);
    const auto change = changes.find(key);
    if (change == changes.end()) return false;
    const bool is_calm = plan_.faults.empty() && plan_.weather.lost_per_mille == 0 &&
                         plan_.weather.late_per_mille == 0;
    const Instant from =
        is_calm ? change->second : std::max(change->second, plan_.healed + seconds(30));
    return world_.now() > from + kNoticedWithin;
  }

  std::map<std::string, pb::JobRequest> requests_;  // By job.
  std::map<std::string, Instant> distrusted_;       // By machine.
  std::string unanswered_;  // The latest of those, until the operator has a reply.
  std::map<std::tuple<std::string, uint32_t, std::string>, Instant> charged_;
  std::set<std::pair<std::string, uint32_t>> seen_;  // Votes and items.
};

// Under --redundancy trusted, no answer of a machine stands alone before five of its answers have
// been compared with another machine's. The exceptions are a pool without a second machine, one in
// which nobody took a lease for the quorum wait, and a run that is cancelled.
class FiveAnswersAreChecked final : public Checker {
 public:
  using Checker::Checker;

  void on_send(const Node&, const pb::Envelope& envelope) override {
    if (envelope.has_assign() && envelope.assign().row().request().trusted_alone()) {
      const pb::JobRow& row = envelope.assign().row();
      runs_[wire::run_key(row)].quorum_wait = milliseconds(row.request().quorum_wait_ms());
    }
    if (Run* run = envelope.has_lend() ? find(envelope.lend().key()) : nullptr)
      run->is_excused |= !envelope.lend().many_owners();
    if (Run* run = envelope.has_stop_job() ? find(envelope.stop_job().key()) : nullptr)
      run->is_excused = true;
    if (Run* run = envelope.has_grant() ? find(envelope.grant().key()) : nullptr) {
      note_wait(*run);
      run->last_grant = world_.now();
      for (const pb::ItemRequests& item : envelope.grant().items()) run->items.insert(item.item());
    }
  }

  void on_stored(const Node&, const roles::RecordChange& change) override {
    for (const KnownRecord* known : ledger_.entries_of(change)) {
      const pb::Record& record = known->record;
      Run* run = record.settled().trusted_alone() ? find(record) : nullptr;
      if (run == nullptr || !ledger_.is_genuine(*known)) continue;
      note_wait(*run);
      const KnownRecord* vote = ledger_.find_vote(record, record.settled().votes(0));
      if (run->is_excused || vote == nullptr || !run->checked.insert(vote->author).second) continue;
      const auto is_compared = [&](uint32_t item) {
        std::set<std::string> machines;
        for (const KnownRecord* answer : ledger_.answers_to(wire::run_key(record), item))
          machines.insert(answer->author);
        return machines.size() > 1 && machines.contains(vote->author);
      };
      if (const auto checks = std::ranges::count_if(run->items, is_compared); checks < 5)
        wrong(world_.find(vote->author)->name + " had " + std::to_string(checks) + " checks");
    }
  }

 private:
  struct Run {
    Duration quorum_wait{};
    std::optional<Instant> last_grant;
    bool is_excused = false;
    std::set<uint32_t> items;
    std::set<std::string> checked;  // Machines.
  };
  template <typename Key>
  Run* find(const Key& key) {
    const auto found = runs_.find(wire::run_key(key));
    return found == runs_.end() ? nullptr : &found->second;
  }
  // Clocks run up to 2 % fast.
  void note_wait(Run& run) const {
    run.is_excused |=
        world_.now() - run.last_grant.value_or(world_.now()) >= run.quorum_wait * 97 / 100;
  }

  std::map<RunKey, Run> runs_;
};

// The scores that everyone reads have no unchecked answer, except under --redundancy auto. A run
// that has ended has no provisional score.
class UncheckedScoresStayApart final : public Checker {
 public:
  using Checker::Checker;

  void on_committed(const Node&, const roles::Change& change) override {
    const auto* save = std::get_if<roles::SaveJob>(&change);
    if (save == nullptr) return;
    const pb::JobRow& row = save->row;
    if (wire::is_over(row.state()) && row.has_unchecked())
      wrong("job " + row.job() + " has ended with a provisional score");
    for (const pb::JobResult* scores : {&row.partial(), &row.result()}) {
      const bool has_unchecked = std::ranges::any_of(scores->tasks(), &pb::TaskResult::provisional);
      if (has_unchecked && !row.request().adaptive())
        wrong("job " + row.job() + " shows a provisional score to everyone");
    }
  }
};

}  // namespace

void add_checkers_of_lone_answers(AllCheckers& all) {
  all.add<LoneAnswersAreTrusted>("only a trusted answer stands alone");
  all.add<FiveAnswersAreChecked>("five answers of a trusted machine are checked");
  all.add<UncheckedScoresStayApart>("provisional scores stay apart");
}

}  // namespace muster::sim
