#pragma once

#include <map>
#include <optional>
#include <string>

#include "roles/coordinator/results/rate_meter.h"
#include "roles/coordinator/state/situation.h"

namespace muster::roles::coordinator {

// As in pb::Activity. Times are in whole seconds.
struct Forecast {
  double items_per_second = 0;
  std::optional<double> seconds_left, seconds_to_answers;
};

// Estimates a job's rate and its time left from the rate at which each machine has answered.
//
// The job's own rate would mislead: a machine votes only once on an item, so a fast one leaves the
// job long before the slow ones have checked its answers. The estimate therefore lets each machine,
// or each owner where owners must differ, work at its own rate until it has voted on every item.
// Items count by their cost, and a running text counts as half answered.
class Forecaster {
 public:
  // Costs a pass over the lent machines, their texts, and a sample of the open items.
  Forecast update(Instant now, const Situation& situation);

 private:
  using Work = RateMeter::Work;
  // Returns the work on the machine's running texts.
  Work measure(const Situation& situation, const std::string& machine, double seconds,
               double decay);

  std::map<std::string, RateMeter> meters_;  // By machine.
  std::optional<Instant> started_;           // When the first machine was ready.
  Instant updated_{};
};

}  // namespace muster::roles::coordinator
