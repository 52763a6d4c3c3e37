#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "eval/item.h"
#include "wire/pb.h"

namespace muster::results {

// A line of lm-eval's samples_*.jsonl, without its end: what an item was, was asked and answered.
// `result` is settled, with a response for each request (checked). Metrics are of this item alone.
std::string sample_line(const eval::Item& item, const pb::ItemResult& result);

// An entry of lm-eval's `task_hashes`: the SHA-256 of the three hashes of each sample line.
std::string task_hash(const std::vector<eval::Item>& items);

// The first so many items of a task with so many examples, as this program builds them: they are
// nowhere stored. kUnsupported: `digest` (TaskResult.task_digest) is not theirs, so that a run of
// that one was asked something else. O(items), a large task takes seconds.
Result<std::vector<eval::Item>> asked_items(const std::string& task, int64_t shots, size_t items,
                                            std::string_view digest);

// The lines of a chunk, each with its end. kDataLoss: it does not fit what was asked.
Result<std::string> sample_lines(const std::vector<eval::Item>& asked, const pb::ItemChunk& chunk);

}  // namespace muster::results
