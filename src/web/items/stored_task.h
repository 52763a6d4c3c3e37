#pragma once

#include <cstdint>
#include <set>
#include <string>

#include "io/database/jobs/archive.h"
#include "results/run_comparison.h"

namespace muster::web {

// The chunk of a task's results that contains an item. kNotFound if it is not stored.
Result<pb::ItemChunk> read_chunk(io::Archive& archive, const pb::JobRow& run,
                                 const std::string& task, uint32_t item);

// What one comparison may read beyond the marks: items' values, and the first documents of the
// longer run. Both are limited, so that a request stays short. The task `shown` has limits of its
// own, so that the others cannot use them up. `archive` outlives the result.
results::CompareSources compare_sources(io::Archive& archive, const std::string& shown);

// The items with one cause among those that were read.
struct FoundMisses {
  std::set<size_t> numbers;
  size_t end = 0;  // The first item that was not read.
};
// Reads the task's grades from item `from` on, until it has found more than `most` items or has
// read as much as one request may. Errors are those of Archive.
Result<FoundMisses> find_misses(io::Archive& archive, const pb::JobRow& run,
                                const pb::TaskResult& task, pb::Miss miss, size_t from,
                                size_t most);

}  // namespace muster::web
