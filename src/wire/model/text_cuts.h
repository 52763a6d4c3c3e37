#pragma once

#include "wire/pb.h"

namespace muster::wire {

// Whether a local run has ended the text because the KV cache was full. `cut_to` is then the room
// in tokens. A text that fills the model's context has none, because its prompt is never cut.
inline bool is_cut_by_cache(const pb::Response& response) {
  return response.filled_context() && response.cut_to() > 0;
}

// Whether the task has such a text. More room would give another score.
inline bool has_cache_cuts(const pb::TaskResult& task) {
  return task.cut_to() > 0 && task.cut_prompts() == 0;
}

}  // namespace muster::wire
