// Who has how many machines while jobs compete.
#include <algorithm>

#include "base/probe.h"
#include "roles/server/lending/lending.h"
#include "sim/checkers/checkers.h"

namespace muster::sim {
namespace {

// As seen from what server and coordinators say to each other, once nothing goes wrong any more: a
// researcher who could use a machine of another one's, who has two more, has one promised within
// kSoon; and what is promised is given back within kOneLease.
class MachinesAreShared final : public Checker {
 public:
  using Checker::Checker;
  void on_send(const Node& node, const pb::Envelope& envelope) override {
    if (node.insider) return;
    if (node.is_server() && envelope.has_lend()) {
      note(envelope.lend(), envelope.to().machine());
    } else if (envelope.has_want_workers()) {
      note(envelope.want_workers(), node.machine);
    } else {
      return;
    }
    if (is_quiet()) look();
  }
  void on_started(const Node&) override { unfair_since_.reset(); }
  void on_ended(const Node&) override { unfair_since_.reset(); }
  void on_database_lost() override { shares_.clear(); }

 private:
  static constexpr Duration kSoon = seconds(10), kOneLease = seconds(120),
                            kLongestLease = seconds(600);
  struct Share {  // Of a job.
    std::string coordinator;
    std::set<std::string> has, released;
    std::map<std::string, Instant> promised;  // To others, of what it has.
    size_t wants = 0;
    size_t open_group = 0;  // Of an open job: the machines that one reply needs.
  };
  struct Side {  // A researcher.
    size_t has = 0, promised = 0, lacks = 0;
    std::vector<const Share*> jobs;
  };

  [[nodiscard]] bool is_quiet() const {
    const bool any_intruder = std::any_of(plan_.nodes.begin(), plan_.nodes.end(),
                                          [](const NodePlan& one) { return !one.acts.empty(); });
    return !any_intruder && world_.now() > plan_.healed + kSoon;
  }
  [[nodiscard]] bool is_store(const std::string& machine) const {
    return std::ranges::count(members(), machine, &Node::machine) > 0;
  }
  void note(const pb::Lend& lend, const std::string& coordinator) {
    Share& share = shares_[wire::run_key(lend.key())];
    share.coordinator = coordinator;
    const auto& rows = world_.node("server").database.rows;
    if (const auto row = rows.find(lend.key().job()); row != rows.end()) {
      const pb::JobRequest& request = row->second.request();
      share.open_group = request.is_open() ? roles::server::votes_per_item(row->second) : 0;
    }
    share.has.clear();
    for (const pb::Loan& loan : lend.loans()) share.has.insert(loan.machine());
    std::map<std::string, Instant> promised;
    for (const std::string& machine : lend.retiring()) {
      const auto before = share.promised.find(machine);
      promised[machine] = before == share.promised.end() ? world_.now() : before->second;
    }
    share.promised = std::move(promised);
  }
  void note(const pb::WantWorkers& want, const std::string& coordinator) {
    Share& share = shares_[wire::run_key(want.key())];
    if (share.coordinator != coordinator) return;
    share.wants = want.is_idle() ? 0 : want.count();
    share.released = {want.released().begin(), want.released().end()};
  }

  [[nodiscard]] std::map<std::string, Side> sides() const {
    std::map<std::string, Side> sides;
    for (const auto& [run, share] : shares_) {
      Side& side = sides[world_.node("server").database.rows.at(run.job).researcher()];
      side.has += share.has.size();
      side.promised += share.promised.size();
      side.jobs.push_back(&share);
    }
    for (auto& [researcher, side] : sides) {
      // Open jobs divide their researcher's machines, so a further one may go to one that has
      // enough.
      const bool has_content_open_job = std::ranges::any_of(side.jobs, [](const Share* job) {
        return job->open_group > 0 && job->wants <= job->has.size();
      });
      for (const Share* job : side.jobs) {
        if (job->wants > job->has.size() && (job->open_group == 0 || !has_content_open_job))
          side.lacks += job->wants - job->has.size();
      }
    }
    return sides;
  }
  // Whether one of its machines is of use to the other; stores are lent by a rule of their own.
  [[nodiscard]] bool has_for(const Side& rich, const Side& poor) const {
    for (const Share* from : rich.jobs) {
      // Open jobs take turns with a last group, because half a group could answer nothing.
      const bool is_last_group = rich.has - rich.promised <= from->open_group;
      for (const std::string& machine : from->has) {
        if (from->promised.contains(machine) || is_store(machine)) continue;
        if (std::any_of(poor.jobs.begin(), poor.jobs.end(), [&](const Share* to) {
              if (is_last_group && to->open_group > 0) return false;
              return to->wants > to->has.size() && !to->released.contains(machine);
            })) {
          return true;
        }
      }
    }
    return false;
  }
  // What one of the two researchers gives back goes to the other, unless it replaces a missing
  // storage node. Such a machine counts for its present holder. Once it is given back, the shares
  // must be even without it. Shares that are even now are fair, however long a recall takes.
  [[nodiscard]] bool is_unfair(const Side& rich, const Side& poor) const {
    const size_t to_store = poor.promised > 0 && members().size() < 2 ? 1 : 0;
    const size_t to_rich = poor.promised - to_store;
    const size_t of_rich = rich.has - rich.promised + to_rich,
                 of_poor = poor.has - to_rich + rich.promised;
    return rich.has >= poor.has + 2 && of_rich >= of_poor + 2 && poor.lacks > rich.promised &&
           has_for(rich, poor);
  }
  void look() {
    std::erase_if(shares_, [&](const auto& entry) { return !is_live(entry.first); });
    const auto all = sides();
    if (all.size() != 2) return unfair_since_.reset();
    const Side &one = all.begin()->second, &other = all.rbegin()->second;
    if (one.lacks > 0 && other.lacks > 0) MUSTER_PROBE("two researchers compete for machines");
    if (!is_unfair(one, other) && !is_unfair(other, one)) {
      unfair_since_.reset();
    } else if (world_.now() > unfair_since_.value_or(world_.now()) + kSoon) {
      wrong("one researcher has " + std::to_string(one.has) + " machines, the other " +
            std::to_string(other.has) + ", who could use more, and is promised none");
    } else if (!unfair_since_) {
      unfair_since_ = world_.now();
    }
    for (const auto& [run, share] : shares_) {
      for (const auto& [machine, since] : share.promised) {
        // A machine that reports progress may hold a lease for as long as its texts take.
        const bool crawls = world_.find(machine)->engine.per_item > kOneLease;
        if (world_.now() < since + (crawls ? kLongestLease : kOneLease)) continue;
        wrong(world_.find(machine)->name + " is to be given back by job " + run.job +
              " and was not within one lease");
      }
    }
  }

  std::map<RunKey, Share> shares_;
  std::optional<Instant> unfair_since_;
};

}  // namespace

void add_checkers_of_shares(AllCheckers& all) {
  all.add<MachinesAreShared>("researchers share the machines");
}

}  // namespace muster::sim
