#include "roles/coordinator/reuse_queue.h"

#include "wire/short_id.h"

namespace muster::roles::coordinator {

// One batch per step, so that the host can move its texts to disk before the next.
void ReuseQueue::reuse(Instant now, const ReuseRules& rules, Effects& effects) {
  reused_ += reuse_answers(reusable_.front().take_batch(TextStore::kBatchBytes), rules, standings_,
                           items_);
  if (reusable_.front().empty()) reusable_.pop_front();
  if (!reusable_.empty()) return effects.wake_by(now);
  if (reused_ == 0 || items_.can_grow()) return;
  effects.note("job " + short_id(job_) + ": reusing the answers to " + std::to_string(reused_) +
                   " of " + std::to_string(items_.size()) + " items",
               {.job = job_});
}

}  // namespace muster::roles::coordinator
