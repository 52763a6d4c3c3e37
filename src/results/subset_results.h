#pragma once

#include <string>
#include <vector>

#include "base/json.h"
#include "wire/pb.h"
#include "wire/results/task_notes.h"

// The intervals for the full scores of a run with --subset.
namespace muster::results {

// Continues each wire::subset_line() among `notes` with the interval of its leading metric.
void add_subset_intervals(const pb::JobResult& result, wire::ResultNotes& notes);

// The results file's `muster.subsets`, by task and group. Empty if the run has no subset.
Json subsets_json(const pb::JobResult& result);

}  // namespace muster::results
