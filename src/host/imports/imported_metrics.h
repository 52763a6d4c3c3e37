#pragma once

#include <vector>

#include "base/json.h"
#include "base/result.h"
#include "host/imports/sampled_task.h"
#include "wire/pb.h"

// The scores of imported answers. They are those of the results file that was written with the
// samples. Without one, they are computed from the documents' values.
namespace muster::host {

struct ImportedMetrics {
  std::vector<pb::Metric> metrics;          // One is the main one, unless there are none.
  std::vector<std::vector<double>> values;  // By document. A metric's value_index indexes each.
};

// `results` is the results file, or null. kDataLoss: it counts other documents than the task has.
Result<ImportedMetrics> imported_metrics(const SampledTask& task, const Json& results);

// Adds the groups of the results file whose tasks are all in `result`.
void add_imported_groups(const Json& results, pb::JobResult& result);

}  // namespace muster::host
