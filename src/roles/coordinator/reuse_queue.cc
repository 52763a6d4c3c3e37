#include "roles/coordinator/reuse_queue.h"

#include "wire/short_id.h"

namespace muster::roles::coordinator {

// One batch per step, so that the host can move its texts to disk before the next.
std::set<std::string> ReuseQueue::reuse(Instant now, const ReuseRules& rules, Effects& effects) {
  const Reused batch = reuse_answers(reusable_.front().take_batch(TextStore::kBatchBytes), rules,
                                     standings_, items_);
  reused_ += batch.items;
  if (reusable_.front().empty()) reusable_.pop_front();
  if (!reusable_.empty()) {
    effects.wake_by(now);
  } else if (reused_ > 0 && !items_.can_grow()) {
    effects.note("job " + short_id(job_) + ": reusing the answers to " + std::to_string(reused_) +
                     " of " + std::to_string(items_.size()) + " items",
                 {.job = job_});
  }
  return batch.outvoted;
}

}  // namespace muster::roles::coordinator
