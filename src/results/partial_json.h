#pragma once

#include "base/json.h"
#include "wire/pb.h"

// What a run that is not done lacks. docs/reference/jobs.md describes the keys.
namespace muster::results {

// A list of the incomplete groups and tasks, for results files, summaries and the web API.
Json incomplete_json(const pb::JobResult& result);

// The entry `muster.partial` of a results file.
Json partial_json(const pb::JobRow& run);

}  // namespace muster::results
