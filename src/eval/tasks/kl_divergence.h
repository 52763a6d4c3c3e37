#pragma once

#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "base/result.h"
#include "eval/task_data.h"

// Tasks whose answers have token lists, so that any two runs give a KL divergence
// (docs/reference/kl-divergence.md). A run alone has only its bits per byte.
namespace muster::eval {

// The task with the default texts, and the --task_type of a user's own.
inline constexpr char kDivergenceTask[] = "kl_divergence";

// A text's first word is context, so no model needs a begin token. A long text becomes several
// items of about 600 bytes, each with the one before it as context. `limit` counts items.
//
// kUnsupported if no text has two words, or if more than 4,096 items would run. The caller takes
// the `subset`.
Result<TaskData> build_divergence_task(const std::string& name,
                                       std::span<const std::string_view> texts,
                                       std::optional<double> limit,
                                       std::optional<int64_t> subset = std::nullopt);

bool is_divergence_task(const TaskData& task);

}  // namespace muster::eval
