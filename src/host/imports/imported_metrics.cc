#include "host/imports/imported_metrics.h"

#include <algorithm>
#include <cmath>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>

#include "eval/metric.h"
#include "eval/tasks/task.h"
#include "eval/text.h"
#include "host/imports/sample_layouts.h"
#include "wire/results/grades.h"
#include "wire/results/merge_scores.h"
#include "wire/results/metric_traits.h"

namespace muster::host {
namespace {

bool is_perplexity_name(const std::string& name) {
  return name.ends_with("perplexity") || name == "bits_per_byte";
}

// Nothing if neither the results file nor the name says it. Older files have it only in `configs`.
std::optional<bool> higher_is_better(const std::string& metric, const std::string& task,
                                     const Json& results) {
  if (is_perplexity_name(metric)) return false;
  const auto of_task = [&](const char* key) -> const Json& {
    return get_or_null(get_or_null(results, key), task);
  };
  if (const auto stated = get_bool(of_task("higher_is_better"), metric.c_str())) return *stated;
  for (const Json& entry : get_or_null(of_task("configs"), "metric_list")) {
    const auto stated = get_bool(entry, "higher_is_better");
    if (stated && get_or_null(entry, "metric") == metric) return *stated;
  }
  return is_name_of_merit(metric) ? std::optional(true) : std::nullopt;
}

// The metrics in one entry of `results`, without muster's own, which are computed again.
std::vector<pb::Metric> metrics_in_results(const Json& entry) {
  std::vector<pb::Metric> metrics;
  if (!entry.is_object()) return metrics;
  const bool has_grades = std::ranges::any_of(
      entry.get_ref<const Json::object_t&>(),
      [](const auto& score) { return score.first.starts_with(wire::kScorerMetric); });
  for (const auto& score : entry.items()) {
    const std::string& key = score.key();
    const wire::MetricName name = wire::split_metric_name(key);
    const auto value = sampled_number(score.value());
    if (!value || key.find(',') == std::string::npos || name.metric.ends_with("_stderr") ||
        name.metric == "bypass" || (has_grades && wire::is_own_metric(key)))
      continue;
    pb::Metric& metric = metrics.emplace_back();
    metric.set_name(name.filter == "none" ? name.metric : key);
    metric.set_value(*value);
    const auto error = sampled_number(get_or_null(entry, name.metric + "_stderr," + name.filter));
    if (error) metric.set_stderr(*error);
  }
  return metrics;
}

// Empty unless every document has a value. Samples have the values of NAME_raw under NAME.
std::vector<double> sampled_values(const SampledTask& task, std::string key) {
  if (const size_t at = key.find("_raw");
      at != std::string::npos && std::ranges::count(task.metrics, key) == 0)
    key.erase(at, std::string_view("_raw").size());
  std::vector<double> values;
  for (const SampledDocument& document : task.documents) {
    const auto found = document.values.find(key);
    if (found == document.values.end()) return {};
    values.push_back(found->second);
  }
  return values;
}

// None if the samples do not determine it.
std::optional<pb::Metric> metric_from_samples(const SampledTask& task, const std::string& key) {
  const std::vector<double> values = sampled_values(task, key);
  if (values.empty()) return std::nullopt;
  const std::string name = wire::split_metric_name(key).metric;
  pb::Metric metric;
  metric.set_name(key);
  metric.set_value(eval::mean(values));
  if (is_perplexity_name(name)) {
    double sum = 0, length = 0;
    for (size_t i = 0; i < values.size(); ++i) {
      const eval::Item& item = task.documents[i].item;
      sum += values[i];
      length += name == "perplexity"
                    ? 1
                    : static_cast<double>(name == "word_perplexity" ? item.words : item.bytes);
    }
    metric.set_value(name == "bits_per_byte" ? -sum / length / std::log(2.0)
                                             : std::exp(-sum / length));
  } else if (const auto error = eval::mean_stderr(values); error && std::isfinite(*error)) {
    metric.set_stderr(*error);
  }
  return std::isfinite(metric.value()) ? std::optional(metric) : std::nullopt;
}

// A built-in task keeps its main metric. The other rules are those of lm_eval_muster/scores.py.
void choose_main_metric(const SampledTask& task, std::vector<pb::Metric>& metrics) {
  std::vector<std::string> preferred{"acc_norm", "acc", "exact_match,flexible-extract",
                                     "math_verify"};
  if (const auto known = eval::find_task(task.name); known && (*known)->scoring.main() != nullptr) {
    const std::string key = (*known)->scoring.main()->key();
    preferred.insert(preferred.begin(), key);
    // lm-eval reports only the estimate of a tiny benchmark.
    const bool is_absent = std::ranges::count(metrics, key, &pb::Metric::name) == 0;
    if (const auto raw = is_absent ? metric_from_samples(task, key) : std::nullopt)
      metrics.push_back(*raw);
  }
  if (metrics.empty()) return;
  auto main = metrics.end();
  for (size_t i = 0; i < preferred.size() && main == metrics.end(); ++i)
    main = std::ranges::find(metrics, preferred[i], &pb::Metric::name);
  (main == metrics.end() ? metrics.front() : *main).mutable_traits()->set_is_main(true);
}

// Returns the first task of the group, or null if the run lacks one of its tasks.
const pb::TaskResult* add_imported_group(const std::string& name, const Json& results,
                                         std::set<std::string>& seen, pb::JobResult& result) {
  constexpr size_t kMaxImportedGroups = 1024;
  const auto task = std::ranges::find(result.tasks(), name, &pb::TaskResult::task);
  if (task != result.tasks().end()) return &*task;
  const Json& children = get_or_null(get_or_null(results, "group_subtasks"), name);
  if (!children.is_array() || seen.size() == kMaxImportedGroups || !seen.insert(name).second)
    return nullptr;
  const int position = result.groups_size();
  result.add_groups()->set_group(name);
  const pb::TaskResult* first = nullptr;
  for (const Json& child : children) {
    const pb::TaskResult* found =
        child.is_string() ? add_imported_group(child.get<std::string>(), results, seen, result)
                          : nullptr;
    if (found == nullptr) {
      first = nullptr;
      break;
    }
    if (first == nullptr) first = found;
    result.mutable_groups(position)->add_children(child.get<std::string>());
  }
  if (first == nullptr) {
    result.mutable_groups()->DeleteSubrange(position, 1);
    return nullptr;
  }
  pb::GroupResult& group = *result.mutable_groups(position);
  for (const std::string& child : group.children()) {
    for (const pb::TaskResult& one : result.tasks()) {
      if (one.task() != child) continue;
      group.set_items(group.items() + one.items());
      group.set_documents(group.documents() + one.documents());
    }
    for (const pb::GroupResult& one : result.groups()) {
      if (one.group() != child) continue;
      group.set_items(group.items() + one.items());
      group.set_documents(group.documents() + one.documents());
    }
  }
  for (pb::Metric& metric :
       metrics_in_results(get_or_null(get_or_null(results, "results"), name))) {
    if (const pb::Metric* own = wire::find_metric(first->metrics(), metric.name()))
      *metric.mutable_traits() = own->traits();
    else
      metric.mutable_traits()->set_lower_is_better(
          is_perplexity_name(wire::split_metric_name(metric.name()).metric));
    metric.mutable_traits()->clear_value_index();
    *group.add_metrics() = std::move(metric);
  }
  return first;
}

}  // namespace

Result<ImportedMetrics> imported_metrics(const SampledTask& task, const Json& results) {
  const auto section = [&](const char* key) -> const Json& {
    return get_or_null(get_or_null(results, key), task.name);
  };
  const int64_t count = std::ssize(task.documents);
  // With --samples, lm-eval 0.4.9 to 0.4.11 count all documents. The hash shows that none is lost.
  if (const int64_t listed = get_int(section("n-samples"), "effective").value_or(count);
      listed != count && section("task_hashes") != task.lines_hash) {
    return fail(Code::kDataLoss, "it ends after " + std::to_string(count) +
                                     " documents, but its results file counts " +
                                     std::to_string(listed) +
                                     "; it may be truncated, so write it again");
  }
  ImportedMetrics out{.metrics = metrics_in_results(section("results")),
                      .values = std::vector<std::vector<double>>(task.documents.size())};
  for (const std::string& key : task.metrics) {
    if (std::ranges::count(out.metrics, key, &pb::Metric::name) > 0) continue;
    const bool is_reported =
        section("results").contains(key.find(',') == std::string::npos ? key + ",none" : key);
    if (is_reported) continue;  // As "N/A" or NaN.
    const auto computed = metric_from_samples(task, key);
    if (computed) out.metrics.push_back(*computed);
    if (!computed && section("results").is_null()) {
      const auto has_value = [&](const SampledDocument& one) { return one.values.contains(key); };
      const auto lacking = std::ranges::find_if_not(task.documents, has_value);
      if (lacking != task.documents.end() && std::ranges::any_of(task.documents, has_value)) {
        return fail(
            Code::kUnsupported,
            "document " + std::to_string(lacking->item.doc_id) + " has no finite " + key +
                ", so the score is unknown; put the results file of the same run beside it");
      }
      return fail(Code::kUnsupported, "its metric " + key +
                                          " does not follow from the samples; put the results file "
                                          "of the same run beside it");
    }
  }
  choose_main_metric(task, out.metrics);
  for (pb::Metric& metric : out.metrics) {
    const std::vector<double> values = sampled_values(task, metric.name());
    pb::MetricTraits& traits = *metric.mutable_traits();
    const auto direction =
        higher_is_better(wire::split_metric_name(metric.name()).metric, task.name, results);
    traits.set_lower_is_better(direction == false);
    traits.set_direction_is_unknown(!direction);
    if (!values.empty()) {
      traits.set_value_index(static_cast<uint32_t>(out.values.front().size()));
      traits.set_is_mean(std::abs(eval::mean(values) - metric.value()) <=
                         1e-9 * std::max(1.0, std::abs(metric.value())));
      // Views take a proportion's 1 for a right answer, or for a wrong one if lower is better.
      traits.set_is_proportion(
          direction.has_value() && traits.is_mean() &&
          std::ranges::all_of(values, [](double value) { return value == 0 || value == 1; }));
    }
    // A metric without values keeps its place, because muster_acc follows all the others.
    for (size_t i = 0; i < out.values.size(); ++i)
      out.values[i].push_back(values.empty() ? 0 : values[i]);
  }
  return out;
}

void add_imported_groups(const Json& results, pb::JobResult& result) {
  const Json& groups = get_or_null(results, "group_subtasks");
  if (!groups.is_object()) return;
  std::set<std::string> children, seen;
  for (const Json& listed : groups) {
    for (const Json& child : listed) {
      if (child.is_string()) children.insert(child.get<std::string>());
    }
  }
  for (const auto& group : groups.items()) {
    if (!children.contains(group.key())) add_imported_group(group.key(), results, seen, result);
  }
  if (!wire::check_scores(result)) result.clear_groups();
}

}  // namespace muster::host
