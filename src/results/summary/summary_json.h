#pragma once

#include <span>

#include "base/json.h"
#include "results/summary/experiment_summary.h"

namespace muster::results {

// As the schema Summary in docs/openapi.json, for the pages, the report and Python. `summary` is
// that of `models`, and `shows_checks` is as for summary_caption().
Json summary_json(std::span<const ModelResult> models, const ExperimentSummary& summary,
                  bool shows_checks = false);

}  // namespace muster::results
