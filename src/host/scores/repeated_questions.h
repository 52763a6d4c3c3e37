#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <span>
#include <vector>

#include "eval/task_data.h"
#include "wire/pb.h"

// Standard errors for a task in which several rows ask the same question
// (docs/reference/scoring.md#repeated-questions).
namespace muster::host {

// The eval::question_key() of each item. A document's samples have that of its first item.
std::vector<uint64_t> question_keys(const eval::TaskData& task);

// An item's value with this pb::MetricTraits::value_index.
using ItemValue = std::function<double(size_t item, uint32_t index)>;

// `keys` has an entry for each item, and the items form `documents` rows. It sets the result's
// `distinct_questions`. If a question repeats, each mean gets its `question_stderr`. That replaces
// the standard error of muster's own metrics. Those of lm-eval keep theirs, and a note says if one
// is too small.
void add_question_errors(std::span<const uint64_t> keys, size_t documents, const ItemValue& value,
                         pb::TaskResult& result);

}  // namespace muster::host
