#include "web/api/pinned_run.h"

#include <algorithm>
#include <cmath>
#include <limits>

#include "eval/statistics/holm.h"
#include "results/comparison/run_comparison.h"
#include "web/api/find_run.h"
#include "web/json/job_json.h"
#include "wire/route.h"

namespace muster::web {
namespace {

constexpr double kNone = std::numeric_limits<double>::quiet_NaN();
constexpr double kDiffers = 0.05;  // The p below which a difference is said.

Json incomparable() {
  return {{"verdict", "incomparable"},
          {"difference", nullptr},
          {"items", 0},
          {"p", nullptr},
          {"test", nullptr}};
}

// Without its p, which is of all rows together.
Json versus_json(const results::TaskComparison& comparison) {
  const eval::Comparison& result = *comparison.result;
  const bool by_counts = result.test == eval::PairedTest::kMcNemar;
  return {{"verdict", "unclear"},
          {"difference", result.difference},
          {"items", comparison.common},
          {"p", nullptr},
          {"test", by_counts ? "mcnemar" : "bootstrap"}};
}

void add_p(Json& versus, double p) {
  if (std::isnan(p)) return;
  versus["p"] = p;
  const double difference = versus["difference"].get<double>();
  if (p < kDiffers) versus["verdict"] = difference > 0 ? "higher" : "lower";
}

}  // namespace

tl::expected<void, Problem> test_against(const ApiSources& sources, const std::string& run,
                                         const wire::JobViewer& viewer, Json& board) {
  // The reply is cached for the viewer's whole audience, so neither a name nor a link counts.
  const wire::JobViewer audience{.name = "", .is_visitor = viewer.is_visitor};
  const auto pinned = find_run_items(sources, run, audience);
  if (!pinned) return tl::make_unexpected(pinned.error());
  if (!wire::route_of(pinned->row).is_rankable) {
    return problem(ProblemKind::kUnprocessable, "An uploaded job cannot be the baseline.");
  }
  const Json& column = board["columns"][0];
  const std::string task = column["task"];
  // Of an item it is kept whether it is right by the main metric, and by no other.
  const bool is_by_main = column["is_tested"];
  std::vector<double> p_values;
  for (Json& row : board["items"]) {
    if (p_values.size() == kMostTested) break;
    const Json& cell = row["cells"][0];
    row["versus"] = incomparable();
    p_values.push_back(kNone);
    if (cell.is_null()) continue;
    const std::string name =
        cell["job"].get<std::string>() + "." + std::to_string(cell["run"].get<int64_t>());
    if (name == run) {
      row["versus"]["verdict"] = "pinned";
      continue;
    }
    if (!is_by_main) {
      row["versus"]["verdict"] = "other_metric";
      continue;
    }
    const auto other = find_run_items(sources, name, audience);
    if (!other && other.error().kind == ProblemKind::kGone) continue;  // They were not kept.
    if (!other) return tl::make_unexpected(other.error());
    for (const auto& one : results::compare_runs(*pinned, *other)) {
      if (one.task != task || !one.result || !one.metric_of_b.empty()) continue;
      row["versus"] = versus_json(one);
      p_values.back() = one.result->p_value;
    }
  }
  const std::vector<double> adjusted = eval::holm_adjusted(p_values);
  for (size_t i = 0; i < adjusted.size(); ++i) add_p(board["items"][i]["versus"], adjusted[i]);
  board["pinned"] = job_ref_json(pinned->row);
  return {};
}

}  // namespace muster::web
