#pragma once

#include <cstdint>
#include <string>

#include "compat/results.h"
#include "wire/pb.h"

namespace muster::wire {

// Whether a local run has ended the text because the KV cache was full. `cut_to` is then the room
// in tokens. A text that fills the model's context has none, because its prompt is never cut.
inline bool is_cut_by_cache(const pb::Response& response) {
  return response.filled_context() && response.cut_to() > 0;
}

// Whether the task has such a text. More room would give another score.
inline bool has_cache_cuts(const pb::TaskResult& task) {
  return task.cache_cuts() > 0 || compat::has_cache_cuts_of_release_8(task);
}

// Notices that a run's token limit is too low, while stopping the run still saves time.
class CutWatch {
 public:
  // Takes each text that has ended. Returns whether it has caused the notice().
  bool see(const pb::Response& text);
  // Empty until a fifth of the texts have reached the limit. It then stays the same.
  [[nodiscard]] const std::string& notice() const { return notice_; }

 private:
  int64_t texts_ = 0, cut_ = 0;
  std::string notice_;
};

}  // namespace muster::wire
