#include "roles/server/stored_result.h"

#include <algorithm>
#include <utility>

#include "roles/server/lending/lending.h"
#include "roles/server/lending/suitability.h"
#include "roles/server/state/leaving.h"
#include "wire/model/capabilities.h"
#include "wire/model/text_cuts.h"
#include "wire/results/grades.h"
#include "wire/route.h"
#include "wire/runs/redundancy.h"

namespace muster::roles::server {

namespace {

uint32_t machines_that_can_vote(const Situation& pool, const pb::ModelPin& model) {
  uint32_t machines = 0;
  for (const auto& [machine, node] : pool.nodes.all()) {
    const bool can_vote = may_compute(pool, machine, node) && can_serve(node, model) &&
                          !takes_no_work(pool.nodes, pool.standings, machine);
    if (can_vote) ++machines;
  }
  return machines;
}

// The new run reuses the answers. It needs a machine only for those that it cannot reuse.
bool can_correct_scores(const Situation& pool, const pb::JobRow& run) {
  const wire::Route route = wire::route_of(run);
  if (route.scored_by != wire::ScoredBy::kPool && route.scored_by != wire::ScoredBy::kLmEval)
    return false;
  if (std::ranges::none_of(run.result().tasks(), wire::has_outdated_metrics)) return false;
  const wire::Needs needs = wire::needs_of(run.request());
  const auto can_score = [&](const std::string& machine) {
    return wire::supports(pool.nodes.find(machine)->hello.capabilities(), needs);
  };
  return std::ranges::any_of(pool.nodes.coordinators(), can_score) &&
         machines_that_can_vote(pool, run.model()) > 0;
}

bool lacks_first_checks(const pb::JobRow& run) {
  int64_t items = 0, alone = 0;
  for (const pb::TaskResult& task : run.result().tasks()) {
    items += task.items();
    alone += task.items_trusted_alone();
  }
  return alone > 0 && std::cmp_less(items - alone, wire::kRequiredChecks);
}

}  // namespace

bool is_result_sufficient(const Situation& pool, const pb::JobRow& run) {
  if (run.state() != pb::JOB_STATE_DONE || can_correct_scores(pool, run)) return false;
  if (std::ranges::any_of(run.result().tasks(), wire::has_cache_cuts)) return false;
  uint32_t least = lacks_first_checks(run) ? 1 : UINT32_MAX;
  for (const pb::TaskResult& task : run.result().tasks()) {
    // With --redundancy auto or trusted, single votes are what the user asked for.
    const int64_t unwanted =
        run.request().adaptive() ? 0 : task.items_below() - task.items_trusted_alone();
    const int64_t lacking = std::max(unwanted, task.items_revoked());
    if (lacking > 0) least = std::min(least, task.least_votes());
  }
  if (least == UINT32_MAX) return true;
  return least > 0 && machines_that_can_vote(pool, run.model()) <= least;
}

}  // namespace muster::roles::server
