#include "roles/server/lending/lending.h"

#include <algorithm>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <tuple>
#include <utility>

#include "base/name_key.h"
#include "roles/distrust.h"
#include "roles/server/lending/download_turns.h"
#include "roles/server/lending/fair_share.h"
#include "roles/server/lending/suitability.h"
#include "roles/server/lending/trust.h"
#include "roles/server/lending/voting_group.h"
#include "roles/server/state/leaving.h"
#include "wire/authority.h"
#include "wire/model/model_needs.h"
#include "wire/model/placement.h"
#include "wire/owner.h"
#include "wire/records/run_key.h"

namespace muster::roles::server {
namespace {

constexpr int kMostQuarantined = 8192;  // Named in one message.
constexpr int kMostOwners = 64;         // The same: more are as good as these.

// Whether anybody could use this machine, if it were free.
bool may_be_lent(const Situation& pool, const std::string& machine, const Nodes::Node& node) {
  return may_compute(pool, machine, node) && pool.loans.is_known(machine) &&
         !takes_no_work(pool.nodes, pool.standings, machine);
}

// A machine that could be lent now.
struct Free {
  bool stores = false;
  uint64_t order = 0;  // Of joining.
  std::string machine;
  bool is_taken = false;
};

// The first one first, and stores last.
std::vector<Free> free_machines(const Situation& pool) {
  std::vector<Free> free;
  for (const std::string& machine : pool.loans.idle()) {
    const Nodes::Node& node = *pool.nodes.find(machine);
    const bool stores = pool.view.contains(machine);
    if (machine == pool.view.retiring()) continue;
    if (may_be_lent(pool, machine, node)) free.push_back({stores, node.order, machine});
  }
  std::sort(free.begin(), free.end(), [](const Free& a, const Free& b) {
    return std::tie(a.stores, a.order) < std::tie(b.stores, b.order);
  });
  return free;
}

// A job that wants more than it has.
struct Wish {
  std::string job;
  size_t lent = 0, wants = 0;
  int64_t accepted_at_ms = 0;
  std::string researcher{};         // Its key_of().
  size_t* of_researcher = nullptr;  // How many all his jobs have.
  size_t next = 0;  // Of the free machines: those before it are taken, or of no use to the job.
};

std::vector<Wish> all_wishes(const Situation& pool, bool of_idle_jobs) {
  std::vector<Wish> wishes;
  for (const std::string& id : pool.jobs.live()) {
    if (pool.loans.is_idle(id) != of_idle_jobs) continue;
    const size_t wants = machines_due(pool, id);
    if (wants == 0 || pool.jobs.at(id).row.coordinator().empty()) continue;
    const size_t lent = pool.loans.lent(id).size();
    if (wants > lent) wishes.push_back({id, lent, wants, pool.jobs.at(id).row.accepted_at_ms()});
  }
  return wishes;
}

bool is_for(const Situation& pool, DownloadTurns& turns, const Wish& wish, const Free& one) {
  return !one.is_taken && !pool.loans.has_released(wish.job, one.machine) &&
         turns.admits(wish.job, one.machine) &&
         can_serve(*pool.nodes.find(one.machine), pool.jobs.at(wish.job).row.model());
}

// The machine for a job that `first` suits. That is `first`, unless it would have to download
// shared weights. Then it is one that has them, or else the one whose turn it is.
Free& machine_for(const Situation& pool, DownloadTurns& turns, const Wish& wish,
                  std::vector<Free>& free, Free& first, const Rng& rng) {
  if (!turns.needs_turn(wish.job, first.machine)) return first;
  const auto has_weights = [&](const Free& one) {
    return !one.is_taken && !turns.needs_turn(wish.job, one.machine) &&
           is_for(pool, turns, wish, one);
  };
  if (const auto found = std::ranges::find_if(free, has_weights); found != free.end())
    return *found;
  Free* drawn = &first;
  DownloadTurns::Rank lowest = turns.rank(wish.job, first.machine, rng);
  for (Free& one : free) {
    if (!is_for(pool, turns, wish, one)) continue;
    const DownloadTurns::Rank rank = turns.rank(wish.job, one.machine, rng);
    if (rank >= lowest) continue;
    lowest = rank;
    drawn = &one;
  }
  return *drawn;
}

// Chooses among the jobs of the researcher who gets a machine.
class JobChooser {
 public:
  JobChooser(const Situation& pool, DownloadTurns& turns, std::vector<Wish>& wishes,
             const Wish& any, size_t free)
      : pool_(pool), turns_(turns), machines_(*any.of_researcher + free) {
    for (Wish& wish : wishes) {
      if (wish.of_researcher == any.of_researcher) wishes_[wish.job] = &wish;
    }
    if (wishes_.size() < 2) return;
    for (const auto& [job, wish] : wishes_) groups_.emplace_back(pool, pool.jobs.at(job).row);
    std::ranges::stable_sort(groups_, {},
                             [](const VotingGroup& group) { return group.job().accepted_at_ms(); });
  }

  // `due` gets a machine that has neither a place in a group nor a plan, so that it does not idle.
  Wish* choose(const Free& one, Wish* due, const Rng& rng) {
    if (VotingGroup* group = group_for(one.machine, rng)) {
      Wish* wish = wish_for(one, group->job().job());
      if (wish != nullptr && group->add(one.machine)) return wish;
    }
    Wish* planned = wish_for(one, pool_.loans.next_job(one.machine));
    return planned != nullptr ? planned : due;
  }

 private:
  VotingGroup* group_for(const std::string& machine, const Rng& rng) {
    VotingGroup* planned = nullptr;
    for (VotingGroup& group : groups_) {
      if (!group.has_place_for(machine)) continue;
      if (group.is_urgent()) return &group;
      if (group.job().job() == pool_.loans.next_job(machine)) planned = &group;
    }
    return planned != nullptr ? planned : choose_group(groups_, machine, machines_, rng);
  }

  [[nodiscard]] Wish* wish_for(const Free& one, const std::string& job) const {
    const auto found = wishes_.find(job);
    if (found == wishes_.end()) return nullptr;
    Wish* wish = found->second;
    return wish->lent < wish->wants && is_for(pool_, turns_, *wish, one) ? wish : nullptr;
  }

  const Situation& pool_;
  DownloadTurns& turns_;
  size_t machines_;
  std::map<std::string, Wish*> wishes_;  // By job.
  std::vector<VotingGroup> groups_;
};

// Who has the fewest, of those that want more and could use one that is free; null: nobody.
Wish* neediest(const Situation& pool, DownloadTurns& turns, const std::vector<Free>& free,
               std::vector<Wish>& wishes) {
  const auto rank = [&](const Wish& wish) {
    return std::tuple(claim_of(pool, wish.researcher, *wish.of_researcher), wish.lent,
                      wish.accepted_at_ms);
  };
  Wish* chosen = nullptr;
  for (Wish& wish : wishes) {
    if (wish.wants <= wish.lent) continue;
    while (wish.next < free.size() && !is_for(pool, turns, wish, free[wish.next])) ++wish.next;
    if (wish.next == free.size()) continue;
    if (chosen == nullptr || rank(wish) < rank(*chosen)) chosen = &wish;
  }
  return chosen;
}

// Cost per second, at two operations per parameter and token. The cores are capped because a worker
// may use only some of them.
double assumed_speed(const pb::Hello& hello, const pb::ModelPin& model) {
  constexpr double kCoreFlops = 50e9, kGpuFlops = 2e12, kBytesPerToken = 4;
  constexpr uint32_t kMaxCores = 8;
  if (model.parameters() == 0) return 0;
  // The llama engine and PyTorch may see different cards.
  const auto& offers = offers_for(hello.abilities(), model);
  const bool has_gpu_engine =
      hello.abilities().packed_offers().empty() ||
      std::any_of(offers.begin(), offers.end(), [](const pb::Engine& one) { return one.on_gpu(); });
  const double flops = has_gpu_engine && hello.abilities().gpu_memory_bytes() > 0
                           ? kGpuFlops
                           : kCoreFlops * std::min(hello.hardware().cores(), kMaxCores);
  return kBytesPerToken * flops / (2 * static_cast<double>(model.parameters()));
}

// A machine that was gone and removed before the run began has no vote in it, and a lookup returns
// none of its earlier ones. Such machines accumulate, so they are left out.
void add_distrusted(const Situation& pool, const pb::JobRow& job, pb::Lend& lend) {
  for (const std::string& machine : pool.standings.excluded()) {
    const pb::MachineRow& row = *pool.standings.row_of(machine);
    const pb::Sighting* seen = pool.sightings.find(machine);
    const bool was_here =
        seen != nullptr && (seen->last_ms() == 0 || seen->last_ms() >= job.accepted_at_ms());
    const bool matters =
        row.quarantined() || was_here || row.removed_at_ms() >= job.accepted_at_ms();
    if (is_distrusted(row) && matters && lend.quarantined_size() < kMostQuarantined)
      lend.add_quarantined(machine);
  }
  // A pardon restores no vote, and a successor finds the earlier ones among the records.
  if (job.assignments_size() < 2) return;
  for (std::string& machine : pool.standings.pardoned_since(job.accepted_at_ms())) {
    if (lend.pardoned_size() < kMostQuarantined) lend.add_pardoned(std::move(machine));
  }
}

std::vector<NextLoan> loans_for(const Situation& pool, std::vector<Wish> wishes, const Rng& rng) {
  if (wishes.empty()) return {};
  auto free = free_machines(pool);
  if (free.empty()) return {};
  auto have = lent_by_researcher(pool);
  for (Wish& wish : wishes) {
    const pb::JobRow& row = pool.jobs.at(wish.job).row;
    wish.researcher = key_of(row.researcher());
    wish.of_researcher = &have[wish.researcher];
  }
  std::vector<NextLoan> loans;
  std::map<const size_t*, JobChooser> choosers;  // By Wish::of_researcher.
  DownloadTurns turns(pool);
  while (Wish* due = neediest(pool, turns, free, wishes)) {
    Free& offered = machine_for(pool, turns, *due, free, free[due->next], rng);
    const auto chooser =
        choosers.try_emplace(due->of_researcher, pool, turns, wishes, *due, free.size());
    Wish* wish = chooser.first->second.choose(offered, due, rng);
    Free& next = wish == due ? offered : machine_for(pool, turns, *wish, free, offered, rng);
    turns.add(wish->job, next.machine);
    next.is_taken = true;
    ++wish->lent;
    ++*wish->of_researcher;
    loans.push_back({next.machine, wish->job});
  }
  return loans;
}

}  // namespace

bool may_change_lending(const Event& event) {
  const auto* received = std::get_if<Received>(&event);
  if (received == nullptr) return !std::holds_alternative<Tick>(event);
  if (received->envelope.heartbeat().has_abilities()) return true;
  const auto body = received->envelope.body_case();
  return body != pb::Envelope::kHeartbeat && body != pb::Envelope::kPoolStateSeen &&
         body != pb::Envelope::kJobProgress && body != pb::Envelope::kWantWorkers &&
         body != pb::Envelope::kCommitItems && body != pb::Envelope::kCommitVotes &&
         body != pb::Envelope::kAppend && body != pb::Envelope::kAppendedSeen;
}

bool may_compute(const Situation& pool, const std::string& machine, const Nodes::Node& node) {
  return may_speak_as(pb::ROLE_WORKER, node.hello.role_flag()) &&
         !pool.standings.is_quarantined(machine);
}

bool may_take(const Situation& pool, const pb::JobRow& job, const std::string& machine,
              const Nodes::Node& node) {
  return may_be_lent(pool, machine, node) && !pool.loans.has_released(job.job(), machine) &&
         can_serve(node, job.model());
}

size_t votes_per_item(const pb::JobRow& job) { return std::max(job.request().redundancy(), 1u); }

bool will_want_machines(const Situation& pool, const pb::JobRow& job) {
  const Loans::Stage stage = pool.loans.stage(job.job());
  if (stage != Loans::Stage::kBuilding) return stage == Loans::Stage::kReading;
  return job.coordinator().empty() || job.reason().empty();
}

std::map<std::string, JobRows> jobs_by_researcher(const Situation& pool) {
  std::map<std::string, JobRows> all;
  for (const std::string& id : pool.jobs.live()) {
    const JobTable::Job& job = pool.jobs.at(id);
    if (!job.is_dormant) all[key_of(job.row.researcher())].push_back(&job.row);
  }
  for (auto& [researcher, jobs] : all)
    std::ranges::stable_sort(jobs, {}, &pb::JobRow::accepted_at_ms);
  return all;
}

// Asked at nearly every event, of a pool that has mostly nothing to lend, or nobody who wants it:
// who is lent already is not looked at.
std::vector<NextLoan> next_loans(const Situation& pool, const Rng& rng) {
  if (pool.loans.idle().empty()) return {};
  auto loans = loans_for(pool, all_wishes(pool, /*of_idle_jobs=*/false), rng);
  if (!loans.empty()) return loans;
  return loans_for(pool, all_wishes(pool, /*of_idle_jobs=*/true), rng);
}

pb::Lend lend_message(const Situation& pool, const pb::JobRow& job) {
  pb::Lend lend;
  *lend.mutable_key() = key_of(job);
  const auto& lent = pool.loans.lent(job.job());
  for (const std::string& machine : lent) {
    auto* loan = lend.add_loans();
    loan->set_machine(machine);
    const Nodes::Node& node = *pool.nodes.find(machine);
    loan->set_owner(voting_owner(pool, machine, node));
    loan->set_trusted(is_trusted(pool, machine, node));
    loan->set_assumed_speed(assumed_speed(node.hello, job.model()));
    loan->set_agreed(pool.standings.agreed(machine));
  }
  add_distrusted(pool, job, lend);
  uint32_t elsewhere = 0;
  std::set<std::string> owners, others;
  int best = 0;
  DownloadTurns turns(pool);
  for (const auto& [machine, node] : pool.nodes.all()) {
    const std::string& working_for = pool.loans.job_of(machine);
    const bool works_elsewhere = !working_for.empty() && working_for != job.job();
    const std::string owner = voting_owner(pool, machine, node);
    const bool is_of_use = may_take(pool, job, machine, node);
    const bool awaits_turn = working_for.empty() && is_of_use && !turns.admits(job.job(), machine);
    if (awaits_turn) lend.set_awaits_download(true);
    elsewhere += (works_elsewhere && is_of_use) || awaits_turn ? 1 : 0;
    if (may_compute(pool, machine, node) && !pool.standings.is_paused(machine) &&
        can_serve(node, job.model())) {
      owners.insert(owner);
      best = std::max(best, family_count(node.hello.abilities()));
    }
    if (is_of_use && !lent.contains(machine)) others.insert(owner);
  }
  for (const std::string& owner : others) {
    if (lend.other_owners_size() < kMostOwners) lend.add_other_owners(owner);
  }
  for (pb::Loan& loan : *lend.mutable_loans()) {
    loan.set_has_abler_peer(!is_packed(job.model()) &&
                            family_count(pool.nodes.find(loan.machine())->hello.abilities()) <
                                best);
  }
  lend.set_many_owners(owners.size() > 1);
  lend.set_elsewhere(elsewhere);
  if (owners.empty()) lend.set_nobody_can(why_nobody_can(pool, job.model()));
  std::set<std::string> retiring = pool.loans.recalled(job.job());
  if (lent.contains(pool.view.retiring())) retiring.insert(pool.view.retiring());
  for (const std::string& machine : lent) {
    if (takes_no_work(pool.nodes, pool.standings, machine)) retiring.insert(machine);
  }
  for (const std::string& machine : retiring) lend.add_retiring(machine);
  return lend;
}

}  // namespace muster::roles::server
