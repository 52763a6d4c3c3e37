#pragma once

#include <cstddef>
#include <string>
#include <string_view>

#include "eval/task_data.h"
#include "io/database/jobs/archive.h"
#include "results/run_comparison.h"

namespace muster::web {

// wire::read_run_items() on the database. The bytes that the items of its pages take
// in memory are subtracted from `budget`. kUnsupported if it does not suffice; kNotFound if a page
// is no longer stored.
Result<eval::TaskData> read_stored_task(io::Archive& archive, const pb::JobRow& run,
                                        const std::string& task, size_t count,
                                        std::string_view digest, size_t& budget);

// The chunk of a task's results that contains an item. kNotFound if it is not stored.
Result<pb::ItemChunk> read_chunk(io::Archive& archive, const pb::JobRow& run,
                                 const std::string& task, uint32_t item);

// What one comparison may read beyond the marks: items' values, and the first documents of the
// longer run. Both are limited, so that a request stays short. `archive` outlives the result.
results::CompareSources compare_sources(io::Archive& archive);

}  // namespace muster::web
