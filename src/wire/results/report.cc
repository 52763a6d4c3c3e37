#include "wire/results/report.h"

#include "base/printable.h"
#include "wire/json_fields.h"

namespace muster::wire {
namespace {

constexpr size_t kMaxReportedMetrics = 32768, kMaxReportedNameBytes = 256;

// `otherwise` is the value of a key that is absent or null; without it the key is required.
Result<std::string> reported_name(const Json& object, const char* key,
                                  const char* otherwise = nullptr) {
  if (otherwise != nullptr && get_or_null(object, key).is_null()) return otherwise;
  MUSTER_TRY(std::string name, get_string(object, key));
  if (!name.empty() && printable(name, kMaxReportedNameBytes) == name) return name;
  return fail(Code::kDataLoss,
              std::string(key) + " must have 1 to 256 bytes and no control characters");
}

Result<ReportedMetric> read_reported_metric(const Json& json) {
  MUSTER_TRY_STATUS(
      check_keys(json, {"task", "metric", "filter", "value", "stderr", "higher_is_better"}));
  ReportedMetric metric;
  MUSTER_TRY(metric.task, reported_name(json, "task"));
  MUSTER_TRY(metric.metric, reported_name(json, "metric"));
  MUSTER_TRY(metric.filter, reported_name(json, "filter", "none"));
  MUSTER_TRY(metric.value, get_number(json, "value"));
  MUSTER_TRY(metric.stderr_value, get_optional(json, "stderr", get_number));
  MUSTER_TRY(metric.higher_is_better, get_optional(json, "higher_is_better", get_bool));
  return metric;
}

Result<Report> read_report_text(std::string_view text) {
  MUSTER_TRY(const Json json, parse_json(text, kMaxReportBytes));
  MUSTER_TRY_STATUS(check_keys(json, {"metrics", "source"}));
  const Json& metrics = get_or_null(json, "metrics");
  if (!metrics.is_array() || metrics.empty() || metrics.size() > kMaxReportedMetrics) {
    return fail(Code::kDataLoss, "metrics must be a list of 1 to 32768 objects");
  }
  Report report;
  MUSTER_TRY(report.source, reported_name(json, "source", ""));
  for (const Json& entry : metrics) {
    auto metric = read_reported_metric(entry);
    if (!metric) {
      return fail(metric.error().in("metric " + std::to_string(report.metrics.size() + 1)));
    }
    report.metrics.push_back(*std::move(metric));
  }
  return report;
}

}  // namespace

Result<Report> parse_report(std::string_view text) {
  auto report = read_report_text(text);
  if (report) return report;
  return fail(Code::kDataLoss, "the report is invalid: " + report.error().message);
}

}  // namespace muster::wire
