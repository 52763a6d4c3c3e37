#pragma once

#include "results/comparison/run_comparison.h"

namespace muster::results {

// Makes a run that is not done comparable: its row gets a result with the tasks and groups whose
// scores are final. One with failed items has the metrics of its other documents. The answers so
// far to another task are no random sample, because short texts finish first. A run that is done
// stays as it is.
void keep_finished_tasks(RunItems& run);

}  // namespace muster::results
