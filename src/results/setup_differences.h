#pragma once

#include <string>

#include "wire/pb.h"

namespace muster::results {

// What differs between two finished runs besides their weights and can change a score, as in "the
// chat template and the end tokens (2 instead of 0, 2)". What either run does not record is
// skipped. Empty if nothing is known to differ.
std::string setup_differences(const pb::JobRow& baseline, const pb::JobRow& run);

}  // namespace muster::results
