#pragma once

#include <cstddef>
#include <string>

#include "base/json.h"
#include "web/api/api.h"

namespace muster::web {

constexpr size_t kMostTested = 200;

// Tests the rows of a leaderboard, the first kMostTested, against one run, "JOB.RUN", on the items
// of the task that they are ordered by: fills `pinned` and each row's `versus`. By another metric
// than the task's main one there is no test. Reads a line of marks a row; where one cannot be read
// there is no answer, since each p is corrected for how many rows were tested.
tl::expected<void, Problem> test_against(const ApiSources& sources, const std::string& run,
                                         const wire::JobViewer& viewer, Json& board);

}  // namespace muster::web
