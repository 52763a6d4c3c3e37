#pragma once

#include <cstddef>
#include <map>
#include <optional>
#include <string>

#include "roles/coordinator/state/situation.h"
#include "wire/results/full_run_time.h"

namespace muster::roles::coordinator {

// Measures how much of a job's time goes into each task. A machine's time counts while it holds
// leases, and is divided among their tasks by Item::bytes. Waiting for machines does not count.
class TaskTimes {
 public:
  explicit TaskTimes(Instant start) : start_(start) {}

  void on_frozen(Instant now) { frozen_ = now; }
  // Called regularly, to learn when the first machine began to load the model.
  void watch_loans(Instant now, const Situation& situation);
  // The machine has gained or lost a lease. Costs a pass over the items that it holds.
  void on_leases_changed(Instant now, const Situation& situation, const std::string& machine);

  // Called once, when all items are settled.
  [[nodiscard]] wire::RunWork finish(Instant now, const Situation& situation);

 private:
  struct MachineTime {
    Instant since{};
    std::map<size_t, double> shares;  // By task. They add up to 1, unless it is idle.
    double busy_seconds = 0;
    size_t text_slots = 0;
  };

  void charge(Instant now, MachineTime& machine);

  Instant start_, frozen_{};
  std::optional<Instant> first_loan_, first_lease_;
  std::map<std::string, MachineTime> machines_;
  std::map<size_t, double> machine_seconds_;  // By task.
};

}  // namespace muster::roles::coordinator
