#include "roles/coordinator/results/task_times.h"

#include <algorithm>
#include <utility>

namespace muster::roles::coordinator {
namespace {

// An item that an earlier coordinator has settled took none of the measured time. A reused first
// answer leaves only its check to be computed.
double computed_share(const Item& item, const Leases& leases) {
  if (item.is_reused || !leases.was_granted(item.index())) return 0;
  size_t votes = 0, reused = 0;
  for (const Item* part : item.parts()) {
    votes += part->votes.size();
    reused += std::ranges::count_if(part->votes.all(), &Vote::is_reused);
  }
  return votes == 0 ? 1 : 1 - static_cast<double>(reused) / static_cast<double>(votes);
}

}  // namespace

void TaskTimes::watch_loans(Instant now, const Situation& situation) {
  if (!first_loan_ && !situation.machines.lent().empty()) first_loan_ = now;
}

void TaskTimes::charge(Instant now, MachineTime& machine) {
  const double elapsed = to_seconds(now - std::exchange(machine.since, now));
  for (const auto& [task, share] : std::exchange(machine.shares, {})) {
    machine_seconds_[task] += share * elapsed;
    machine.busy_seconds += share * elapsed;
  }
}

void TaskTimes::on_leases_changed(Instant now, const Situation& situation,
                                  const std::string& machine) {
  if (!first_lease_) first_lease_ = now;
  MachineTime& own = machines_[machine];
  charge(now, own);
  double total = 0;
  for (const LeaseId& id : situation.leases.of(machine)) {
    for (const uint32_t index : situation.leases.find(id)->items) {
      const Item& item = situation.items[index];
      const auto cost = static_cast<double>(std::max<size_t>(item.bytes, 1));
      own.shares[item.task] += cost;
      total += cost;
    }
  }
  for (auto& [task, share] : own.shares) share /= total;
  if (const MachineSpeeds::Lent* lent = situation.machines.speeds.find(machine))
    own.text_slots = size_t{lent->max_texts} * lent->engines;
}

wire::RunWork TaskTimes::finish(Instant now, const Situation& situation) {
  constexpr double kMinBusyShare = 0.75;
  wire::RunWork work;
  double longest = 0, total = 0;
  for (auto& [name, machine] : machines_) {
    charge(now, machine);
    longest = std::max(longest, machine.busy_seconds);
    total += machine.busy_seconds;
    work.text_slots += machine.text_slots;
  }
  const FrozenTasks& tasks = situation.items.frozen().tasks();
  if (total <= 0 || situation.items.can_grow()) return work;
  const size_t machines = std::max(machines_.size(), situation.machines.lent().size());
  work.had_idle_machines = total < kMinBusyShare * longest * static_cast<double>(machines);
  const Instant loading = std::max(frozen_, first_loan_.value_or(*first_lease_));
  work.setup_seconds =
      to_seconds(frozen_ - start_) + std::max(0.0, to_seconds(*first_lease_ - loading));
  for (size_t task = 0; task < tasks.size(); ++task) {
    wire::TaskWork one{.task = &tasks[task], .seconds = machine_seconds_[task] * longest / total};
    for (const Item& item : situation.items.of_task(task)) {
      const auto cost = static_cast<double>(item.text_bytes() + 1);
      one.cost += cost;
      one.computed_cost += cost * computed_share(item, situation.leases);
    }
    if (one.cost > 0) work.tasks.push_back(one);
  }
  return work;
}

}  // namespace muster::roles::coordinator
