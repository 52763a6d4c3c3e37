#include "wire/results/result_table.h"

#include <algorithm>
#include <cmath>
#include <cstdio>
#include <map>
#include <set>
#include <utility>

#include "base/printable.h"
#include "wire/results/metric_traits.h"
#include "wire/results/partial_result.h"
#include "wire/results/result_outline.h"
#include "wire/results/task_notes.h"

namespace muster::wire {
namespace {

using TableRows = std::vector<std::vector<std::string>>;

std::string fixed4(double value) {
  if (!std::isfinite(value)) return "not finite";
  char text[32];
  std::snprintf(text, sizeof text, std::abs(value) < 1e15 ? "%.4f" : "%.4e", value);
  return text;
}

// A number as Python prints a float that may be whole: 0.0 as "0" in a table.
std::string version_cell(const std::string& version) {
  return version.ends_with(".0") ? version.substr(0, version.size() - 2) : version;
}

std::string metric_label(const std::string& name) {
  return name.ends_with("_raw") ? name.substr(0, name.size() - 4) + " (raw)" : name;
}

// "2" when every item has the votes it wants; else how many have fewer.
std::string votes_cell(const pb::TaskResult& task) {
  if (task.items_below() == 0) return std::to_string(task.wanted_votes());
  if (task.items_trusted_alone() == task.items_below() && task.items_revoked() == 0) {
    return "1 (" + std::to_string(task.items_below()) + " of " + std::to_string(task.items()) +
           " items by a trusted machine alone)";
  }
  if (task.wanted_votes() == 2 && task.least_votes() == 1 && task.items_below() == task.items())
    return "1 (not cross-checked)";
  return std::to_string(task.least_votes()) + " (" + std::to_string(task.items_below()) + " of " +
         std::to_string(task.items()) + " items below " + std::to_string(task.wanted_votes()) + ")";
}

// The first word of each numeric class: "exact" or "approximate".
std::string class_cell(const pb::TaskResult& task) {
  std::set<std::string> words;
  for (const std::string& name : task.numeric_classes())
    words.insert(name.substr(0, name.find('-')));
  std::string cell;
  for (const std::string& word : words) cell.append(cell.empty() ? "" : ", ").append(word);
  return printable(cell, 100);
}

// Pads the number after "@", so that pass@2 precedes pass@16.
std::string metric_sort_key(std::string name) {
  constexpr size_t kDigits = 4;
  const size_t at = name.find('@');
  if (at == std::string::npos) return name;
  const size_t end = std::min(name.find_first_not_of("0123456789", at + 1), name.size());
  name.insert(at + 1, kDigits - std::min(kDigits, end - at - 1), ' ');
  return name;
}

// In lm-eval's order: by name, then by filter.
std::map<std::string, const pb::Metric*> sorted_metrics(const Metrics& metrics) {
  std::map<std::string, const pb::Metric*> sorted;
  for (const pb::Metric& metric : metrics) sorted[metric_sort_key(metric.name())] = &metric;
  return sorted;
}

// It follows the metric's name, so that no reader takes the row for that of a final score.
std::string metric_caveat(const pb::TaskResult& task) {
  if (!task.has_incomplete()) return task.provisional() ? " (provisional)" : "";
  const int64_t failed = task.incomplete().failed_items();
  return " (incomplete" + (failed > 0 ? ": " + std::to_string(failed) + " failed)" : ")");
}

// The two cells after the value: its standard error, or the range of an incomplete score.
std::pair<std::string, std::string> spread_cells(const pb::TaskResult& task,
                                                 const pb::Metric& metric) {
  if (!task.has_incomplete()) return {"±", metric.has_stderr() ? fixed4(metric.stderr()) : "N/A"};
  const pb::MetricRange* range = find_range(task.incomplete(), metric.name());
  if (range == nullptr) return {};
  return {"in", "[" + fixed4(range->low()) + ", " + fixed4(range->high()) + "]"};
}

const char* direction_cell(const pb::MetricTraits& traits) {
  if (traits.direction_is_unknown()) return "";
  return traits.lower_is_better() ? "↓" : "↑";
}

// A row per metric. A task without metrics has one row with its number of items.
TableRows entry_rows(const OutlineEntry& entry) {
  const pb::TaskResult task = entry_as_task(entry);
  const auto fewshot = common_fewshot(entry);
  const std::string shots = fewshot ? std::to_string(*fewshot) : "", votes = votes_cell(task);
  const std::string classes = class_cell(task);
  TableRows rows;
  const Metrics& metrics = task.has_incomplete() ? task.incomplete().metrics() : task.metrics();
  for (const auto& [key, metric] : sorted_metrics(metrics)) {
    const auto [sign, spread] = spread_cells(task, *metric);
    const MetricName name = split_metric_name(metric->name());
    rows.push_back({"", "", name.filter, shots, metric_label(name.metric) + metric_caveat(task),
                    direction_cell(metric->traits()), fixed4(metric->value()), sign, spread, votes,
                    classes});
  }
  if (rows.empty()) {
    const std::string items =
        std::to_string(task.items()) + (task.items() == 1 ? " item" : " items");
    rows.push_back(
        {"", "", "", "", "(" + items + ")" + metric_caveat(task), "", "", "", "", votes, classes});
  }
  const std::string indent = entry.depth == 0 ? "" : std::string(entry.depth, ' ') + "- ";
  rows.front()[0] = indent + (task.alias().empty() ? task.task() : task.alias());
  rows.front()[1] = version_cell(task.version());
  return rows;
}

std::vector<std::string> table_head(const char* first) {
  return {first,   "Version", "Filter", "n-shot", "Metric", "",
          "Value", "",        "Stderr", "votes",  "class"};
}

}  // namespace

ResultTable result_table(const pb::JobResult& result) {
  const std::vector<OutlineEntry> outline = result_outline(result);
  ResultTable table{.rows = {table_head("Tasks")}, .legend = note_lines(result_notes(result))};
  for (const OutlineEntry& entry : outline) {
    const TableRows rows = entry_rows(entry);
    table.rows.insert(table.rows.end(), rows.begin(), rows.end());
    if (!aggregates(entry)) continue;
    if (table.group_rows.empty()) table.group_rows.push_back(table_head("Groups"));
    table.group_rows.insert(table.group_rows.end(), rows.begin(), rows.end());
  }
  return table;
}

std::string metric_words(const pb::Metric& metric) {
  const MetricName name = split_metric_name(metric.name());
  const std::string filter = name.filter == "none" ? "" : " (" + name.filter + ")";
  return metric_label(name.metric) + filter;
}

std::string to_words(const pb::Metric& metric) {
  return metric_words(metric) + " " + fixed4(metric.value());
}

std::string incomplete_in_words(const pb::TaskResult& task, Lead lead) {
  const pb::TaskResult scored = with_item_metrics(task);
  const pb::Metric* metric = leading_metric(scored, lead);
  const pb::MetricRange* range =
      metric != nullptr ? find_range(task.incomplete(), metric->name()) : nullptr;
  if (range == nullptr) return why_incomplete(task);
  pb::Metric lowest = *metric;
  lowest.set_value(range->low());
  return to_words(lowest) + " to " + fixed4(range->high()) + "; " + why_incomplete(task);
}

}  // namespace muster::wire
