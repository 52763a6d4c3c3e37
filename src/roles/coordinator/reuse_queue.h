#pragma once

#include <deque>
#include <string>
#include <utility>

#include "roles/coordinator/reuse.h"

namespace muster::roles::coordinator {

// The answers of earlier jobs that a job has yet to apply to its items.
class ReuseQueue {
 public:
  // The parts outlive the object.
  ReuseQueue(std::string job, const Standings& standings, Items& items)
      : job_(std::move(job)), standings_(standings), items_(items) {}

  void add(const ReusableAnswers& answers) {
    if (!answers.empty()) reusable_.push_back(answers);
  }
  // Applies the next batch; there must be one. After the last, it logs how many items were settled.
  // Returns Reused::outvoted.
  std::set<std::string> reuse(Instant now, const ReuseRules& rules, Effects& effects);

  [[nodiscard]] bool empty() const { return reusable_.empty(); }

 private:
  std::string job_;
  const Standings& standings_;
  Items& items_;
  std::deque<ReusableAnswers> reusable_;  // None is empty. They are used before any further lease.
  size_t reused_ = 0;
};

}  // namespace muster::roles::coordinator
