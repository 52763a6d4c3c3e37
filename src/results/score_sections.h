#pragma once

#include "base/json.h"
#include "wire/pb.h"

namespace muster::results {

// The entries of lm-eval's results file that describe tasks and groups, from `results` to
// `n-samples`. `configs` is as in results_json().
Json score_sections(const pb::JobRow& row, const Json& configs);

}  // namespace muster::results
