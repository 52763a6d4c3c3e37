#pragma once

#include <cstddef>
#include <string>
#include <vector>

#include "base/json.h"
#include "base/result.h"
#include "results/report/report_sources.h"

namespace muster::results {

inline constexpr size_t kMaxReportAnswers = 4000;
// Of the JSON, for each answer. A report with fewer than 1,000 answers gets the room of 1,000.
inline constexpr size_t kReportBytesPerAnswer = 2500;

// The first images of the listed questions are embedded as thumbnails, up to both limits.
inline constexpr size_t kMaxReportImages = 500, kMaxReportImageBytes = size_t{12} << 20U;

struct ReportAnswers {
  Json tasks;                         // `TaskAnswers[]` in site/src/report/data.ts.
  Json images = Json::object();       // A data URL for each image's digest.
  std::vector<std::string> left_out;  // A sentence for each kind of omission.
};

// The questions of each task, with the answers of all runs that pair with the first that has it.
//
// Beyond kMaxReportAnswers, the tasks share the room equally. Each keeps first the questions whose
// score differs between runs, and then those that the first run gets wrong. If the texts exceed
// their room, the longest are cut. A task that cannot be read is left out, unless the error may
// pass, such as a lost connection.
Result<ReportAnswers> report_answers(const ReportSources& sources);

// The JSON as the text of a <script> element, which no value can end.
std::string script_json(const Json& json);

}  // namespace muster::results
