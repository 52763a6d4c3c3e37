#pragma once

#include "wire/pb.h"

namespace muster::wire {

// The result of a run that is done, or else the tasks and groups scored so far. Only views of one
// run may use it. Rankings and comparisons read `result`, which an unfinished run lacks.
inline const pb::JobResult& scores_of(const pb::JobRow& run) {
  return run.has_result() ? run.result() : run.partial();
}

}  // namespace muster::wire
