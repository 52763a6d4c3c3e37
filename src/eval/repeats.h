#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string_view>
#include <vector>

#include "base/json.h"
#include "base/result.h"
#include "eval/task_data.h"

// Several samples of each document (--repeats).
namespace muster::eval {

// The samples that each document of the task has in a job with this --repeats; at least 1.
// Without that flag, a task may have a number of its own.
uint32_t samples_per_document(const TaskData& task, uint32_t repeats);
// The number in a task's `config`, or 1.
uint32_t own_samples(const Json& config);

// kUnsupported: an item is greedy or does not generate, or a document has several items.
Status check_can_repeat(const ItemList& items);

// Replaces each item of a generating task by its samples, if check_can_repeat() allows it. A sample
// does not depend on `repeats`, so a job with more of them reuses it.
Status add_samples(uint32_t repeats, TaskData& task);

// The unbiased estimate that at least one of k samples is right (Chen et al. 2021, arXiv
// 2107.03374): 1 - C(samples - right, k) / C(samples, k). Requires 1 <= k <= samples.
double pass_at_k(uint32_t samples, uint32_t right, uint32_t k);

// The first sample with the most frequent answer. Empty answers do not vote.
std::optional<size_t> majority_sample(const std::vector<std::string_view>& answers);

}  // namespace muster::eval
