#pragma once

#include <string>
#include <string_view>

#include "base/result.h"

// The names that researchers give their runs. A name is no part of a job's id, and need not be
// unique. A slash forms a group: "lr3" selects "lr3/checkpoint-10" and "lr3/checkpoint-20".
namespace muster::wire {

// Accepts one line of printable UTF-8 of 1 to kMaxRunNameBytes bytes, unless it could be taken for
// a job id, a flag or a path. Otherwise kInvalidArgument.
Status check_run_name(std::string_view name);

// Whether the text has the form JOB or JOB.RUN. No run has such a name, but a model can.
bool looks_like_job_id(std::string_view text);

// Whether `name` is `asked`, or is in the group `asked`.
bool is_selected_by(std::string_view name, std::string_view asked);

}  // namespace muster::wire
