#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "base/file.h"
#include "base/result.h"
#include "eval/task_data.h"
#include "results/item_scores.h"
#include "wire/pb.h"

namespace muster::results {

// Writes lm-eval's samples_*.jsonl: a line for each document under the first filter, then under the
// next. It holds one chunk and one document at a time. Errors are those of `read` and `sink`, or
// kDataLoss if a chunk does not fit the task's items.
Status write_sample_lines(const eval::TaskData& task, const pb::TaskResult& result,
                          const ChunkReader& read, const Sink& sink);

// An entry of lm-eval's `task_hashes`: the SHA-256 of the three hashes of each sample line.
std::string task_hash(const eval::TaskData& task, const pb::TaskResult& result);

}  // namespace muster::results
