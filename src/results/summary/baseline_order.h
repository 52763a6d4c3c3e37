#pragma once

#include <string>
#include <vector>

namespace muster::results {

// The typed models, each once, in the order of their summary. The first is the baseline.
//
// They keep their order, with one exception. A shell expands checkpoint-* alphabetically, as in
// "checkpoint-1000 checkpoint-500". Checkpoints of one training that come in that order are
// therefore sorted by step, among their own places.
std::vector<std::string> in_baseline_order(const std::vector<std::string>& typed);

}  // namespace muster::results
