#pragma once

#include <cstddef>
#include <string>

#include "base/json.h"
#include "wire/pb.h"

// Jobs as `muster jobs` and `muster status` list them.
namespace muster::cli {

// For a terminal of `columns`, the table is at most 100 wide, and the reasons follow below it.
// With 0, each job has one line of any length.
std::string jobs_table(const google::protobuf::RepeatedPtrField<pb::JobRow>& rows, size_t columns);

// Why a job waits or has ended, or else its provisional scores. It is printable, or empty.
std::string listed_job_note(const pb::JobRow& row);

Json listed_job_json(const pb::JobRow& row);
Json main_scores_json(const pb::JobRow& row);
// The place of a job that has one, and the jobs ahead of it.
Json queue_json(const pb::JobRow& row);

// Whether the job is running and has scores that checks may change. The server has already removed
// those that this user may not see.
bool has_provisional_scores(const pb::JobRow& row);

// Whether the row's reason says more than its state.
bool has_own_reason(const pb::JobRow& row);

}  // namespace muster::cli
