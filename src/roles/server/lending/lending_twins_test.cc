// next_loans() and recalls() look at as little as they can. Here each has a slow twin that looks at
// all there is for each machine, and they are compared in pools that are drawn.
#include <gtest/gtest.h>

#include <algorithm>
#include <cstdint>
#include <tuple>

#include "base/rng.h"
#include "roles/server/lending/fair_share.h"
#include "roles/server/lending/lending.h"
#include "roles/server/state/leaving.h"
#include "roles/server/state/pool_for_test.h"

namespace muster::roles::server {
namespace {

using Names = std::set<std::string>;
using Pairs = std::vector<std::pair<std::string, std::string>>;

// What the job would get next; empty: nothing.
std::string pick(const Situation& pool, const pb::JobRow& job, const Names& taken) {
  std::tuple<bool, uint64_t, std::string> best{true, UINT64_MAX, ""};
  for (const auto& [machine, node] : pool.nodes.all()) {
    const bool is_of_use = may_compute(pool, machine, node) && pool.loans.is_known(machine) &&
                           !is_leaving(pool.nodes, pool.standings, machine) &&
                           !pool.loans.has_released(job.job(), machine);
    if (!is_of_use) continue;
    const bool stores = pool.view.contains(machine);
    if (!pool.loans.job_of(machine).empty() || taken.contains(machine)) continue;
    best = std::min(best, std::tuple{stores, node.order, machine});
  }
  return std::get<2>(best);
}

// Which of a researcher's jobs gets a machine is partly random, so the twin follows `chosen` there.
Pairs slow_loans(const Situation& pool, const Pairs& chosen) {
  Pairs loans;
  Names taken;
  auto have = lent_by_researcher(pool);
  std::map<std::string, size_t> more;  // By job.
  while (true) {
    std::tuple<size_t, size_t, std::string, std::string> best{SIZE_MAX, 0, "", ""};
    for (const std::string& id : pool.jobs.live()) {
      const pb::JobRow& row = pool.jobs.at(id).row;
      const size_t lent = pool.loans.lent(id).size() + more[id];
      if (row.coordinator().empty() || pool.loans.wants(id) <= lent) continue;
      const std::string machine = pick(pool, row, taken);
      if (machine.empty()) continue;
      best = std::min(best, std::tuple{have[row.researcher()], lent, id, machine});
    }
    const auto& [fewest, lent, due, machine] = best;
    if (due.empty()) return loans;
    const std::string job = chosen.at(loans.size()).second;
    EXPECT_EQ(pool.jobs.at(job).row.researcher(), pool.jobs.at(due).row.researcher());
    EXPECT_LT(pool.loans.lent(job).size() + more[job], pool.loans.wants(job));
    loans.emplace_back(machine, job);
    taken.insert(machine);
    ++more[job];
    ++have[pool.jobs.at(job).row.researcher()];
  }
}

std::map<std::string, Names> slow_recalls(const Situation& pool) {
  std::map<std::string, Names> recalled;
  Names taken, in_vain;
  auto has = lent_by_researcher(pool);
  std::map<std::string, size_t> lacks;  // By job.
  const auto whose = [&](const std::string& job) { return pool.jobs.at(job).row.researcher(); };
  for (const std::string& id : pool.jobs.live()) {
    const size_t lent = pool.loans.lent(id).size(), wants = pool.loans.wants(id);
    if (!pool.jobs.at(id).row.coordinator().empty() && wants > lent) lacks[id] = wants - lent;
  }
  while (true) {
    std::pair<size_t, std::string> poorest{SIZE_MAX, ""};
    for (const auto& [job, count] : lacks) {
      if (count == 0 || in_vain.contains(whose(job))) continue;
      poorest = std::min(poorest, std::pair{has[whose(job)], whose(job)});
    }
    const std::string poor = poorest.second;
    if (poor.empty()) return recalled;
    // From the richest; what was chosen before, of the job that has the most, who came last.
    using Rank = std::tuple<int64_t, bool, std::string, int64_t, int64_t>;
    std::tuple<Rank, std::string, std::string, std::string> best;  // The machine, from, to.
    for (const std::string& from : pool.jobs.live()) {
      const std::string rich = whose(from);
      if (has[rich] < has[poor] + 2) continue;
      for (const std::string& machine : pool.loans.lent(from)) {
        const auto to = std::find_if(lacks.begin(), lacks.end(), [&](const auto& entry) {
          return entry.second > 0 && whose(entry.first) == poor &&
                 !pool.loans.has_released(entry.first, machine);
        });
        if (taken.contains(machine) || to == lacks.end()) continue;
        const Rank rank{-static_cast<int64_t>(has[rich]),
                        !pool.loans.recalled(from).contains(machine), rich,
                        -static_cast<int64_t>(pool.loans.lent(from).size()),
                        -static_cast<int64_t>(pool.nodes.find(machine)->order)};
        const std::tuple found{rank, machine, from, to->first};
        if (std::get<1>(best).empty() || found < best) best = found;
      }
    }
    const auto& [rank, machine, from, to] = best;
    if (machine.empty()) {
      in_vain.insert(poor);
      continue;
    }
    taken.insert(machine);
    recalled[from].insert(machine);
    --has[whose(from)];
    ++has[poor];
    --lacks[to];
  }
}

// Machines and jobs of all kinds, some of them lent already.
void draw(Rng& rng, PoolForTest& pool) {
  const auto one_in = [&](uint64_t count) { return rng.below(count) == 0; };
  std::vector<std::string> machines;
  for (int i = 0; i < 12; ++i) {
    const std::string machine = std::string(1, static_cast<char>('a' + rng.below(26)));
    if (pool.nodes.contains(machine)) continue;
    machines.push_back(machine);
    pool.join(machine, one_in(8) ? pb::ROLE_FLAG_STORAGE : pb::ROLE_FLAG_AUTO);
    if (one_in(8)) pool.loans.join(machine, false);
    if (one_in(8)) pool.quarantine(machine);
    if (one_in(8)) pool.nodes.note_leaving(machine);
  }
  for (uint64_t i = 0, jobs = 1 + rng.below(6); i < jobs; ++i) {
    const std::string job = "job" + std::to_string(i);
    pool.commit(job, [&](pb::JobRow& row) {
      row.set_researcher(std::string(1, static_cast<char>('x' + rng.below(3))));
      row.mutable_request()->set_redundancy(static_cast<uint32_t>(1 + rng.below(5)));
      if (one_in(8)) row.clear_coordinator();
    });
    std::vector<std::string> released;
    std::copy_if(machines.begin(), machines.end(), std::back_inserter(released),
                 [&](const std::string&) { return one_in(5); });
    pool.want(job, static_cast<uint32_t>(rng.below(9)), released);
    for (const std::string& machine : machines) {
      const bool is_free = pool.loans.is_known(machine) && pool.loans.job_of(machine).empty();
      if (is_free && !pool.loans.has_released(job, machine) && one_in(3)) {
        pool.loans.lend(machine, job);
      }
    }
  }
}

TEST(LendingTwins, ChooseTheSameMachinesInTheSameOrder) {
  for (uint64_t seed = 1; seed <= 500; ++seed) {
    SCOPED_TRACE(seed);
    Rng rng(seed);
    PoolForTest pool({"a", "b"});
    draw(rng, pool);
    for (int round = 0; round < 3; ++round) {
      const auto recalled = recalls(pool.situation());
      ASSERT_EQ(recalled, slow_recalls(pool.situation()));
      for (const auto& [job, machines] : recalled) (void)pool.loans.recall(job, machines);
      Pairs loans;
      for (const auto& [machine, job] : next_loans(pool.situation())) {
        loans.emplace_back(machine, job);
      }
      ASSERT_EQ(loans, slow_loans(pool.situation(), loans));
      for (const auto& [machine, job] : loans) pool.loans.lend(machine, job);
      pool.loans.check();
      for (const auto& [machine, node] : pool.nodes.all()) {
        if (rng.below(4) == 0) (void)pool.loans.take_back(machine);
      }
    }
  }
}

}  // namespace
}  // namespace muster::roles::server
