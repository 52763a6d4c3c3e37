#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "base/file.h"
#include "base/result.h"
#include "eval/task_data.h"
#include "wire/pb.h"

namespace muster::results {

// A line of lm-eval's samples_*.jsonl, without its end: an item with its requests, its answers, and
// its values under the metrics of one filter. `result` has a response for each request (checked).
std::string sample_line(const eval::TaskData& task, const eval::Filter& filter,
                        const eval::Item& item, const pb::ItemResult& result);

// Returns the chunk of a task's results that contains the item with this index.
using ChunkReader = std::function<Result<pb::ItemChunk>(uint32_t item)>;

// Writes a whole samples file: every item under the first filter, then under the next. Errors are
// those of `read` and `sink`, or kDataLoss if a chunk does not fit the task's items.
Status write_sample_lines(const eval::TaskData& task, const ChunkReader& read, const Sink& sink);

// An entry of lm-eval's `task_hashes`: the SHA-256 of the three hashes of each sample line.
std::string task_hash(const eval::TaskData& task);

// The task of a run without pages, rebuilt from the bundle with this many examples and items.
// kUnsupported if `digest` (TaskResult.task_digest) shows that the run had other requests.
Result<eval::TaskData> bundled_task(const std::string& task, int64_t shots, size_t items,
                                    std::string_view digest);

}  // namespace muster::results
