#pragma once

#include <string>
#include <vector>

#include "wire/pb.h"

namespace muster::results {

// The lines below a run's table: wire::result_notes(), and the tasks that were left without a
// score.
std::vector<std::string> run_notes(const pb::JobRow& run);

// Those of wire::result_notes() that concern one task or group of the run, including the job's own.
// They name no local path. A group may have a line per task, so a long list is cut and says so.
std::vector<std::string> score_notes(const pb::JobRow& run, const pb::TaskResult& scored);

// Those of score_notes() that change how the score should be read.
std::vector<std::string> score_warnings(const pb::JobRow& run, pb::TaskResult task);

}  // namespace muster::results
