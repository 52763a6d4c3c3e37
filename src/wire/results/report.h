#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/json.h"
#include "base/result.h"

namespace muster::wire {

constexpr size_t kMaxReportBytes = 3U << 20;

struct ReportedMetric {
  std::string task, metric, filter;
  double value = 0;
  std::optional<double> stderr_value;
  std::optional<bool> higher_is_better;
};

// The metrics that a client computed from the answers of its upload (docs/reference/ask.md). The
// pool does not check them. All strings are a user's text.
struct Report {
  std::vector<ReportedMetric> metrics;
  std::string source;  // Such as "lm-eval 0.4.13"; may be empty.
};

// kDataLoss, naming the field, if the text is not such a report or exceeds a limit.
Result<Report> parse_report(std::string_view text);

}  // namespace muster::wire
