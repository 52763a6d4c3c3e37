#pragma once

#include <string>
#include <vector>

#include "muster/v1/pages.pb.h"
#include "wire/pb.h"

namespace muster::results {

// The typed models, each once, in the order of their summary. The first is the baseline.
//
// They keep their order, with one exception. A shell expands checkpoint-* alphabetically, as in
// "checkpoint-1000 checkpoint-500". Checkpoints of one training that come in that order are
// therefore sorted by step, among their own places.
std::vector<std::string> in_baseline_order(const std::vector<std::string>& typed);

// Clients of protocol release 8 record a sweep's entries sorted by the numbers in their names. This
// puts them in the order above, if the experiment's command names each model and another one first.
void restore_baseline_order(pb::Experiment& experiment);

}  // namespace muster::results
