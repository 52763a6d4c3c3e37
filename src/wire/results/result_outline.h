#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <vector>

#include "wire/pb.h"

namespace muster::wire {

// A task or a group of a result. The pointers refer to the result.
struct OutlineEntry {
  const pb::GroupResult* group = nullptr;    // Null for a task.
  std::vector<const pb::TaskResult*> tasks;  // The task itself, or all tasks within the group.
  size_t depth = 0;
};

// Each group followed by its children in the order of their names, as in lm-eval's table, and then
// the tasks that are in no group. Every task and group appears at most once, even if the result's
// groups overlap or form a cycle. A group's `tasks` include those that are listed elsewhere.
std::vector<OutlineEntry> result_outline(const pb::JobResult& result);

// Whether the entry is a group with metrics of its own, complete or not.
bool aggregates(const OutlineEntry& entry);

// The number of few-shot examples, if all of the entry's tasks have the same.
std::optional<int32_t> common_fewshot(const OutlineEntry& entry);

// A group in the form of a task, without notes: the counts of its tasks added up, their fewest
// votes, their largest tolerance, and the oldest metrics_edition of those that generate text.
pb::TaskResult entry_as_task(const OutlineEntry& entry);

}  // namespace muster::wire
