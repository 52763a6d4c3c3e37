#include "roles/server/lending/fair_share.h"

#include <algorithm>
#include <cstdint>
#include <deque>
#include <optional>
#include <tuple>
#include <utility>

#include "base/name_key.h"
#include "roles/server/lending/download_turns.h"
#include "roles/server/lending/lending.h"
#include "roles/server/lending/suitability.h"
#include "wire/route.h"

namespace muster::roles::server {
namespace {

// A machine that is lent, and what speaks for its going to somebody else: that it was chosen
// before, how many its job has, how late it joined.
struct Lent {
  std::tuple<bool, size_t, uint64_t> rank;
  std::string machine, job;
};

// A researcher: what he has, and what he wants besides.
struct Share {
  size_t has = 0;
  std::map<std::string, size_t> lacks;  // By job with a coordinator: how many more it could use.
  std::set<std::string> jobs;
  std::optional<std::deque<Lent>> to_give;  // The first one first; once somebody may want some.
  bool in_vain = false;                     // Nobody has anything for him.
};

// A researcher's open jobs are limited to their parts of the machines that the researcher has
// (open_shares.h). If each wants more than its part, any further machine would be used.
void add_lacks_beyond_limits(const Situation& pool, Share& share) {
  std::map<std::string, size_t> lacks;
  for (const std::string& id : share.jobs) {
    if (wire::route_of(pool.jobs.at(id).row.request()).ends_by_itself()) continue;
    const size_t lent = pool.loans.lent(id).size(), wants = pool.loans.wants(id);
    if (pool.loans.is_idle(id) || wants <= std::max(lent, pool.loans.claims(id))) return;
    lacks[id] = wants - lent;
  }
  for (const auto& [id, count] : lacks) share.lacks[id] = count;
}

std::map<std::string, Share> shares_of(const Situation& pool) {
  std::map<std::string, Share> shares;
  for (const std::string& id : pool.jobs.live()) {
    const pb::JobRow& row = pool.jobs.at(id).row;
    Share& share = shares[key_of(row.researcher())];
    const size_t lent = pool.loans.lent(id).size(), wants = machines_due(pool, id);
    share.has += lent;
    share.jobs.insert(id);
    if (!row.coordinator().empty() && !pool.loans.is_idle(id) && wants > lent)
      share.lacks[id] = wants - lent;
  }
  for (auto& [researcher, share] : shares) add_lacks_beyond_limits(pool, share);
  return shares;
}

std::deque<Lent> all_lent(const Situation& pool, const std::set<std::string>& jobs) {
  std::deque<Lent> all;
  for (const std::string& job : jobs) {
    const auto &lent = pool.loans.lent(job), &before = pool.loans.recalled(job);
    for (const std::string& machine : lent) {
      all.push_back(
          {{before.contains(machine), lent.size(), pool.nodes.find(machine)->order}, machine, job});
    }
  }
  std::sort(all.begin(), all.end(), [](const Lent& a, const Lent& b) { return a.rank > b.rank; });
  return all;
}

// Who has the fewest, of those who want more and may get one; null: nobody.
Share* poorest(const Situation& pool, std::map<std::string, Share>& shares) {
  Share* poor = nullptr;
  Claim first;
  for (auto& [researcher, share] : shares) {
    const bool lacks = std::any_of(share.lacks.begin(), share.lacks.end(),
                                   [](const auto& entry) { return entry.second > 0; });
    if (!lacks || share.in_vain) continue;
    const Claim claim = claim_of(pool, researcher, share.has);
    if (poor != nullptr && claim >= first) continue;
    poor = &share;
    first = claim;
  }
  return poor;
}

// Which of the machines moves, and to which job.
struct Move {
  std::deque<Lent>::iterator lent;
  std::string to;
};

// The first that a job of `poor` could use; none: there is none.
std::optional<Move> find_move(const Situation& pool, DownloadTurns& turns, Share& rich,
                              const Share& poor) {
  for (auto lent = rich.to_give->begin(); lent != rich.to_give->end(); ++lent) {
    if (rich.has == 1 && !pool.loans.turns().is_over(lent->job)) continue;
    // Two open jobs with half a group each would wait for ever, so they take turns (open_shares.h).
    const pb::JobRow& giver = pool.jobs.at(lent->job).row;
    const bool is_last_group =
        !wire::route_of(giver.request()).ends_by_itself() && rich.has <= votes_per_item(giver);
    for (const auto& [job, lacks] : poor.lacks) {
      if (is_last_group && !wire::route_of(pool.jobs.at(job).row.request()).ends_by_itself())
        continue;
      if (lacks == 0 || pool.loans.has_released(job, lent->machine)) continue;
      const pb::ModelPin& model = pool.jobs.at(job).row.model();
      if (turns.admits(job, lent->machine) && can_serve(*pool.nodes.find(lent->machine), model))
        return Move{lent, job};
    }
  }
  return std::nullopt;
}

}  // namespace

Claim claim_of(const Situation& pool, const std::string& researcher, size_t machines) {
  return {machines, machines == 0 ? pool.loans.turns().last_served(researcher) : Instant()};
}

std::map<std::string, size_t> lent_by_researcher(const Situation& pool) {
  std::map<std::string, size_t> lent;
  for (const std::string& id : pool.jobs.live()) {
    lent[key_of(pool.jobs.at(id).row.researcher())] += pool.loans.lent(id).size();
  }
  return lent;
}

std::map<std::string, std::set<std::string>> recalls(const Situation& pool) {
  std::map<std::string, std::set<std::string>> recalled;
  if (lent_by_researcher(pool).size() < 2) return recalled;
  auto shares = shares_of(pool);
  DownloadTurns turns(pool);
  while (Share* poor = poorest(pool, shares)) {
    std::optional<Move> move;
    Share* from = nullptr;
    for (auto& [researcher, share] : shares) {
      const bool has_enough = share.has >= poor->has + 2 || (poor->has == 0 && share.has == 1);
      if (!has_enough || (from != nullptr && share.has < from->has)) continue;
      if (!share.to_give) share.to_give = all_lent(pool, share.jobs);
      auto found = find_move(pool, turns, share, *poor);
      if (!found) continue;
      const auto was_chosen = [](const Move& one) { return std::get<0>(one.lent->rank); };
      if (from != nullptr && share.has == from->has && was_chosen(*found) <= was_chosen(*move))
        continue;
      move = std::move(found);
      from = &share;
    }
    if (from == nullptr) {
      poor->in_vain = true;
      continue;
    }
    recalled[move->lent->job].insert(move->lent->machine);
    turns.add(move->to, move->lent->machine);
    from->to_give->erase(move->lent);
    from->in_vain |= --from->has == 0;  // Its own wait begins when the machine has gone.
    ++poor->has;
    --poor->lacks[move->to];
  }
  return recalled;
}

}  // namespace muster::roles::server
