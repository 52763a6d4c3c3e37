#pragma once

#include <string>
#include <vector>

#include "results/step_series.h"
#include "web/api/api.h"
#include "web/verdicts/verdict_choice.h"

namespace muster::web {

// The reply of GET /models/{organisation}/{name}/sweeps.
//
//   runs     the model's runs, the latest first
//   visible  a filter that selects every run that the caller may see
//   job      if not empty, only the series that this job belongs to
Answer sweep_series_reply(io::Archive& archive, std::vector<pb::JobRow> runs,
                          const io::Archive::Filter& visible, const std::string& job,
                          const VerdictChoice& verdict);

// As the schema SweepSeries.
Json step_series_json(const results::StepSeries& series);

}  // namespace muster::web
