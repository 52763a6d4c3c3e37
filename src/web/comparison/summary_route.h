#pragma once

#include "web/api/api.h"
#include "web/verdicts/regraded_runs.h"

namespace muster::web {

// GET /summary: the summary of an experiment, or of the models of two runs.
Answer get_summary(const ApiSources& sources, RegradedRuns& regraded, const Request& request);

}  // namespace muster::web
