#include "sim/world/churn.h"

#include <algorithm>
#include <string>
#include <vector>

#include "sim/world/stand_in_tasks.h"

namespace muster::sim {
namespace {

constexpr Duration kChurnLasts = seconds(180);

Duration some_seconds(Rng& rng, int least, int most) {
  return seconds(least) +
         milliseconds(static_cast<int64_t>(rng.below(uint64_t{1000} * (most - least))));
}

Instant start_of(const Plan& plan) { return plan.nodes.front().joins; }

// False if another scenario depends on the workers that the plan has.
bool prepare_churn(Rng& rng, Plan& plan) {
  const auto is_twin = [](const NodePlan& node) { return !node.key_of.empty(); };
  JobPlan& job = plan.jobs.front();
  if (plan.has_churn || plan.no_excuse || !plan.old_runs.empty() || job.items > 1000 ||
      std::ranges::any_of(plan.nodes, is_twin))
    return false;
  plan.has_churn = true;
  plan.healed = start_of(plan) + kChurnLasts;
  if (job.turns > 0) return true;
  if (!job.model.ends_with(kLongTextModel) && rng.below(4) == 0) job.model += kLongTextModel;
  job.items = job.model.ends_with(kLongTextModel) ? 40 : 300;
  job.tasks.resize(1);
  for (NodePlan& node : plan.nodes) {
    if (node.name.starts_with('w')) node.per_item = milliseconds(1000) + node.per_item / 2;
  }
  return true;
}

std::vector<size_t> workers_of(const Plan& plan) {
  std::vector<size_t> workers;
  for (size_t i = 0; i < plan.nodes.size(); ++i) {
    if (plan.nodes[i].name.starts_with('w')) workers.push_back(i);
  }
  return workers;
}

// Returns the index of the successor, which is honest and otherwise like the worker.
size_t replace_worker(Rng& rng, size_t worker, Instant leaves, Instant comes, Plan& plan) {
  NodePlan next = plan.nodes[worker];
  plan.nodes[worker].healthy = false;
  const bool gives_notice = rng.below(2) == 0;
  plan.faults.push_back({.at = leaves,
                         .until = leaves + seconds(2),
                         .kind = gives_notice ? FaultKind::kLeave : FaultKind::kKill,
                         .node = next.name,
                         .for_good = true});
  next.name += '+';
  next.joins = comes;
  next.lie.clear();
  next.objects_to_model = next.objects_to_items = false;
  next.agreed = 0;
  next.loses_trust.reset();
  plan.nodes.push_back(std::move(next));
  return plan.nodes.size() - 1;
}

void restart_process(const std::string& node, Instant at, Plan& plan) {
  plan.faults.push_back(
      {.at = at, .until = at + seconds(1), .kind = FaultKind::kKill, .node = node});
}

}  // namespace

void replace_workers_often(Rng& rng, Plan& plan) {
  if (!prepare_churn(rng, plan)) return;
  for (size_t worker : workers_of(plan)) {
    while (true) {
      const Instant leaves = plan.nodes[worker].joins + some_seconds(rng, 20, 60);
      const Instant comes = leaves + some_seconds(rng, 0, 5);
      if (comes + seconds(2) >= plan.healed) break;
      worker = replace_worker(rng, worker, leaves, comes, plan);
    }
  }
  if (rng.below(2) == 0) restart_process("c1", start_of(plan) + some_seconds(rng, 40, 170), plan);
  std::ranges::stable_sort(plan.faults, {}, &Fault::at);
}

void replace_workers_overnight(Rng& rng, Plan& plan) {
  if (!prepare_churn(rng, plan)) return;
  const Instant evening = start_of(plan) + some_seconds(rng, 60, 130);
  const Instant morning = evening + some_seconds(rng, 5, 40);
  for (const size_t worker : workers_of(plan)) {
    replace_worker(rng, worker, evening + some_seconds(rng, 0, 1),
                   morning + some_seconds(rng, 0, 5), plan);
  }
  if (const uint64_t which = rng.below(3); which > 0)
    restart_process(which == 1 ? "c1" : "server", evening + some_seconds(rng, 1, 5), plan);
  std::ranges::stable_sort(plan.faults, {}, &Fault::at);
}

}  // namespace muster::sim
