#pragma once

#include "base/json.h"
#include "wire/pb.h"

namespace muster::host {

// Adds what a results file of muster or lm-eval says about how the run was made: its settings, and
// muster's notes on the whole job, such as a setting that the server refused. `results` may be
// null.
void add_stated_settings(const Json& results, pb::JobRow& run);

}  // namespace muster::host
