#pragma once

#include <string>
#include <vector>

#include "roles/coordinator/state/situation.h"

namespace muster::roles::coordinator {

// Estimates how long work takes, from the machines' speeds at one moment. A machine that is not
// measured counts as the median one. Building it costs a pass over the machines.
class Pace {
 public:
  // The parts that `situation` refers to outlive the object.
  Pace(const Situation& situation, Instant now);

  // Whether any machine has been measured.
  [[nodiscard]] bool is_known() const { return median_speed_ > 0; }
  // The time that a machine needs for this cost (Item::bytes); 0 unless is_known().
  [[nodiscard]] double seconds_for(const std::string& machine, size_t cost) const;
  // The time until a lease ends. The longer it is overdue, the longer it is expected to take.
  [[nodiscard]] double seconds_left(const Lease& lease) const;
  // How many of the remaining answers each of its engines would give if all finished together.
  [[nodiscard]] double fair_share(const std::string& machine) const;
  // The few fastest machines that can take work and are trusted or proven. Others could win the
  // last items by answering at once without computing.
  [[nodiscard]] const std::vector<std::string>& fastest() const { return fastest_; }

 private:
  [[nodiscard]] double speed_of(const std::string& machine) const;

  Situation situation_;
  Instant now_;
  double median_speed_ = 0, total_speed_ = 0;
  std::vector<std::string> fastest_;
};

}  // namespace muster::roles::coordinator
