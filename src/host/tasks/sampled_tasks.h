#pragma once

#include <vector>

#include "base/result.h"
#include "eval/task_data.h"
#include "wire/pb.h"

namespace muster::host {

// Applies expect_thinking() and --repeats to tasks that have just been built, whatever
// built them. kUnsupported: one of them cannot apply to a task.
Status apply_thinking_and_repeats(const pb::JobRequest& request,
                                  std::vector<eval::TaskData>& tasks);

// Chat answers often exceed lm-eval's default of 256 tokens. A file that generates text without a
// limit of its own gets 1,024, unless the model's context might then not hold one of its prompts.
void raise_chat_token_limit(int64_t context_length, eval::TaskData& file);

}  // namespace muster::host
