#pragma once

#include <cstdint>
#include <vector>

#include "base/result.h"
#include "host/scores/incomplete_scores.h"
#include "host/scores/scorer.h"
#include "roles/role.h"

namespace muster::host {

// The answers to the items of `part`, without thinking and stop strings. `settled` has those of the
// whole task. kDataLoss if they do not match the items.
Result<AnsweredTask> final_answers(const AnsweredPart& part,
                                   const std::vector<roles::Responses>& settled,
                                   const pb::JobRow& run);

}  // namespace muster::host
