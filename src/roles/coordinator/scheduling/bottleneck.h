#pragma once

#include <map>
#include <string>
#include <vector>

#include "roles/coordinator/state/situation.h"

namespace muster::roles::coordinator {

// What limits a job's speed at one moment.
struct Bottleneck {
  std::string text;  // The cause and the remedy. It has no figure that changes during the job.
  bool needs_attention = false;  // The researcher should see it while the job runs.
};

// `released` are the machines that the job has given back (allocation.h). `checks_dominate`: the
// checks after the last first answer take longer than all first answers.
Bottleneck find_bottleneck(const Situation& situation, size_t redundancy,
                           const std::vector<std::string>& released, Instant now,
                           bool checks_dominate = false);

// Adds up how long each bottleneck lasts.
class Bottlenecks {
 public:
  static constexpr Duration kWarnAfter = seconds(3);

  explicit Bottlenecks(Instant start) : since_(start) {}

  // The time since the last call counts for this one.
  void note(Instant now, const Bottleneck& bottleneck);

  // The current one, if it needs attention and has lasted for kWarnAfter; otherwise empty.
  [[nodiscard]] const std::string& warning() const { return warning_; }
  // The one that has lasted longest; empty if no time has passed.
  [[nodiscard]] std::string longest() const;

 private:
  Instant since_;
  std::map<std::string, Duration> totals_;
  std::string warning_;
};

}  // namespace muster::roles::coordinator
