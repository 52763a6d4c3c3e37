#pragma once

#include <cstddef>
#include <map>
#include <string>
#include <vector>

#include "base/json.h"
#include "base/result.h"
#include "results/report/report_sources.h"

namespace muster::results {

// One run's task in a report.
struct ReportedSide {
  size_t run = 0;
  std::string task;
  std::map<size_t, size_t> places;  // By document: its place among the report's questions.
};

// Adds `groups` to `task`, which is a TaskAnswers of site/src/report/data.ts: the questions behind
// each row that the summary has below the task. A single run also gets `confusions`.
Status add_reported_groups(const ReportSources& sources, const std::vector<ReportedSide>& sides,
                           Json& task);

}  // namespace muster::results
