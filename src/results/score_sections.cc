#include "results/score_sections.h"

#include <cstdlib>
#include <map>

#include "eval/tasks/task.h"
#include "wire/results/document_count.h"
#include "wire/results/metric_traits.h"
#include "wire/results/partial_result.h"
#include "wire/results/result_outline.h"
#include "wire/route.h"
#include "wire/task_options.h"

namespace muster::results {
namespace {

// Zero for a word: a version comes from the pool.
double version_number(const std::string& version) { return std::strtod(version.c_str(), nullptr); }

// "acc,none", or with a suffix "acc_stderr,none".
std::string score_key(const pb::Metric& metric, const char* suffix = "") {
  const wire::MetricName name = wire::split_metric_name(metric.name());
  return name.metric + suffix + "," + name.filter;
}

void add_scores(const wire::Metrics& metrics, Json& entry) {
  for (const pb::Metric& metric : metrics) {
    entry[score_key(metric)] = metric.value();
    entry[score_key(metric, "_stderr")] = metric.has_stderr() ? Json(metric.stderr()) : Json("N/A");
  }
}

int64_t scored_documents(const pb::TaskResult& task) {
  return task.has_incomplete() ? task.incomplete().documents() : wire::document_count(task);
}

Json task_scores(const pb::TaskResult& task) {
  Json entry{{"name", task.task()},
             {"alias", task.alias().empty() ? task.task() : task.alias()},
             {"sample_len", scored_documents(task)}};
  add_scores(task.metrics(), entry);
  return entry;
}

Json group_scores(const wire::OutlineEntry& outline) {
  const pb::GroupResult& group = *outline.group;
  const int64_t documents = wire::document_count(wire::entry_as_task(outline));
  Json entry{{"alias", group.alias().empty() ? group.group() : group.alias()},
             {"name", group.group()}};
  if (group.metrics().empty()) return entry;
  entry["sample_len"] = documents;
  add_scores(group.metrics(), entry);
  for (const pb::Metric& metric : group.metrics()) {
    entry["sample_count"][score_key(metric)] = documents;
  }
  return entry;
}

// Whether higher is better, by the metrics' names without filters. Null if that is unknown.
Json directions_of(const std::vector<const pb::TaskResult*>& tasks) {
  Json directions = Json::object();
  for (const pb::TaskResult* task : tasks) {
    for (const pb::Metric& metric : task->metrics()) {
      directions[wire::split_metric_name(metric.name()).metric] =
          metric.traits().direction_is_unknown() ? Json()
                                                 : Json(!metric.traits().lower_is_better());
    }
  }
  return directions;
}

Json catalog_config(const pb::JobRow& row, const pb::TaskResult& task) {
  const auto known = eval::find_task(task.task());
  if (!wire::route_of(row.request(), task).is_built_in() || !known) return nullptr;
  return eval::task_config(**known, wire::task_options(row.request())).value_or(nullptr);
}

// The given configuration, completed by what the result itself shows.
Json completed_config(Json config, const pb::TaskResult& task) {
  if (!config.is_object()) config = Json::object();
  // The results file has these once, at its top level.
  config.erase("chat_template");
  config.erase("chat_template_sha");
  config["task"] = task.task();
  config["num_fewshot"] = task.num_fewshot();
  Json metrics = Json::array();
  const Json directions = directions_of({&task});
  for (const auto& entry : directions.items()) {
    metrics.push_back({{"metric", entry.key()}, {"higher_is_better", entry.value()}});
  }
  config.emplace("metric_list", std::move(metrics));
  config.emplace("output_type",
                 task.output_type().empty() ? "multiple_choice" : task.output_type());
  config.emplace("repeats", 1);
  config.emplace("metadata", Json{{"version", version_number(task.version())}});
  return config;
}

void add_task_sections(const pb::TaskResult& task, Json config, Json& out) {
  const std::string& name = task.task();
  out["results"][name] = task_scores(task);
  out["configs"][name] = completed_config(std::move(config), task);
  out["versions"][name] = version_number(task.version());
  out["n-shot"][name] = task.num_fewshot();
  out["higher_is_better"][name] = directions_of({&task});
  out["n-samples"][name] = {{"original", task.documents()}, {"effective", scored_documents(task)}};
}

void add_group_sections(const wire::OutlineEntry& entry, Json& out) {
  const pb::GroupResult& group = *entry.group;
  const std::string& name = group.group();
  out["results"][name] = group_scores(entry);
  if (!group.metrics().empty()) out["groups"][name] = group_scores(entry);
  out["group_subtasks"][name] =
      std::vector<std::string>(group.children().begin(), group.children().end());
  out["versions"][name] = group.version().empty() ? "N/A" : group.version();
  // lm-eval has no further entries for a group of groups.
  if (static_cast<size_t>(group.children_size()) != entry.tasks.size()) return;
  out["higher_is_better"][name] = directions_of(entry.tasks);
  if (const auto shots = wire::common_fewshot(entry)) out["n-shot"][name] = *shots;
}

Json sorted_by_key(const Json& object) {
  std::map<std::string, Json> entries;
  for (const auto& entry : object.items()) entries.emplace(entry.key(), entry.value());
  Json sorted = Json::object();
  for (auto& [key, value] : entries) sorted[key] = std::move(value);
  return sorted;
}

}  // namespace

Json score_sections(const pb::JobRow& row, const Json& configs) {
  Json out;
  for (const char* key : {"results", "groups", "group_subtasks", "configs", "versions", "n-shot",
                          "higher_is_better", "n-samples"}) {
    out[key] = Json::object();
  }
  for (const pb::TaskResult& task : wire::scores_of(row).tasks()) {
    const Json& stored = get_or_null(configs, task.task());
    add_task_sections(task, stored.empty() ? catalog_config(row, task) : stored, out);
  }
  for (const wire::OutlineEntry& entry : wire::result_outline(wire::scores_of(row))) {
    if (entry.group != nullptr) add_group_sections(entry, out);
  }
  if (out["groups"].empty()) out.erase("groups");
  for (const char* key : {"configs", "versions", "n-shot", "higher_is_better"}) {
    out[key] = sorted_by_key(out[key]);
  }
  return out;
}

}  // namespace muster::results
