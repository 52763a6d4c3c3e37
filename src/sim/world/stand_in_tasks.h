#pragma once

#include <memory>

#include "eval/task_data.h"
#include "roles/role.h"

namespace muster::sim {

// A model whose name ends in one of these gets rolling or generate requests in its first task.
inline constexpr char kRollingModel[] = "-rolling", kGeneratingModel[] = "-generating";
inline constexpr char kLongTextModel[] = "-long-generating";   // Its texts have several segments.
inline constexpr char kLargePromptModel[] = "-large-rolling";  // Its grants travel in fragments.

// The items of a job as the simulator freezes them: those of its tasks by number, with short texts.
Result<std::shared_ptr<const roles::FrozenTasks>> stand_in_tasks(const pb::JobRequest& request);

// The real items of the bundled tasks, without few-shot examples. It reads no data set. A
// rolling or generating model gets stand_in_tasks().
Result<std::shared_ptr<const roles::FrozenTasks>> bundled_tasks(const pb::JobRequest& request);

// The metrics acc, which is the main one, and acc_norm_raw.
eval::Scoring choice_scoring();

}  // namespace muster::sim
