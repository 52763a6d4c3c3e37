#pragma once

#include "base/json.h"
#include "base/result.h"
#include "results/report/report_sources.h"

namespace muster::results {

// All that the page of --html shows, as `ReportData` in site/src/report/data.ts. It takes chosen
// fields of the rows, and none that holds a key or a token. Errors are those of report_answers().
Result<Json> report_data(ReportSources sources);

}  // namespace muster::results
