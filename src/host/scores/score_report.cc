#include "host/scores/score_report.h"

#include <algorithm>
#include <sstream>

#include "base/digest.h"
#include "eval/scoring.h"
#include "wire/bounds.h"
#include "wire/job_options.h"
#include "wire/json_fields.h"
#include "wire/results/grades.h"
#include "wire/results/merge_scores.h"
#include "wire/results/metric_traits.h"
#include "wire/results/note_parts.h"
#include "wire/score_limits.h"

namespace muster::host {
namespace {

constexpr size_t kMaxCompileErrorBytes = 200;

std::string short_label(const Json& object, const char* key) {
  return printable(get_string(object, key).value_or(""), 60);
}

Status read_name_list(const Json& list, google::protobuf::RepeatedPtrField<std::string>& names) {
  for (const Json& name : list) {
    if (!name.is_string()) return fail(Code::kDataLoss, "a name must be a string");
    names.Add(name.get<std::string>());
  }
  return {};
}

Result<pb::Metric> read_scored_metric(const Json& json) {
  pb::Metric metric;
  MUSTER_TRY(const std::string name, get_string(json, "metric"));
  const std::string filter = get_string(json, "filter").value_or("none");
  metric.set_name(eval::Metric{.name = name, .filter = {.name = filter}}.key());
  MUSTER_TRY(const double value, get_number(json, "value"));
  metric.set_value(value);
  MUSTER_TRY(const auto error, wire::get_optional(json, "stderr", get_number));
  if (error) metric.set_stderr(*error);
  pb::MetricTraits& traits = *metric.mutable_traits();
  traits.set_is_main(get_or_null(json, "is_main") == true);
  traits.set_is_mean(get_or_null(json, "is_mean") == true);
  traits.set_lower_is_better(get_or_null(json, "higher_is_better") == false);
  return metric;
}

template <typename Entry>
Status read_scored_entry(const Json& json, Entry& entry) {
  entry.set_alias(short_label(json, "alias"));
  entry.set_version(short_label(json, "version"));
  for (const Json& metric : get_or_null(json, "metrics")) {
    MUSTER_TRY(*entry.add_metrics(), read_scored_metric(metric));
  }
  return {};
}

// A metric keeps its value_index only if every sample has a number for it.
Result<eval::Verdict> read_sample(const Json& json, pb::TaskResult& task) {
  eval::Verdict sample;
  MUSTER_TRY(sample.doc_id, get_int(json, "doc_id"));
  const Json &values = get_or_null(json, "values"), &answers = get_or_null(json, "answers");
  if (std::ssize(values) != task.metrics_size() || std::ssize(answers) != task.filters_size()) {
    return fail(Code::kDataLoss, "a sample needs one value per metric and one answer per filter");
  }
  for (const Json& value : values) {
    if (!value.is_number() && !value.is_null())
      return fail(Code::kDataLoss, "a sample's value must be a number or null");
    auto& traits = *task.mutable_metrics(static_cast<int>(sample.values.size()))->mutable_traits();
    if (value.is_null()) traits.clear_value_index();
    if (value != 0 && value != 1) traits.set_is_proportion(false);
    sample.values.push_back(value.is_null() ? 0 : value.get<double>());
  }
  for (const Json& answer : answers) {
    sample.answers.push_back(answer.is_string() ? answer.get<std::string>() : "");
  }
  for (uint32_t index = 0; const Json& vote : get_or_null(json, "votes")) {
    if (vote.is_string()) sample.metric_answers[index] = vote.get<std::string>();
    ++index;
  }
  sample.program = wire::fit_text(get_string(json, "program").value_or(""), wire::kMaxProgramBytes);
  sample.compile_error =
      printable(get_string(json, "compile_error").value_or(""), kMaxCompileErrorBytes);
  return sample;
}

// Answers are right or wrong only if the main metric is a share.
void add_reasons(TaskScores& task) {
  const pb::Metric* main = wire::main_metric(task.result);
  if (main == nullptr || !main->traits().has_value_index() || main->traits().lower_is_better())
    return;
  const size_t index = main->traits().value_index();
  const auto is_share = [&](const eval::Verdict& one) {
    return one.values[index] >= 0 && one.values[index] <= 1;
  };
  if (!std::ranges::all_of(task.verdicts, is_share)) return;
  const auto& filters = task.result.filters();
  const std::string name = wire::split_metric_name(main->name()).filter;
  const auto filter = std::find(filters.begin(), filters.end(), name) - filters.begin();
  for (eval::Verdict& verdict : task.verdicts) {
    verdict.reason = eval::reason_for(verdict.values[index] == 1,
                                      filter == filters.size() || !verdict.answers[filter].empty());
  }
}

Status read_task_scores(const Json& json, TaskScores& task) {
  pb::TaskResult& result = task.result;
  MUSTER_TRY(*result.mutable_task(), get_string(json, "task"));
  MUSTER_TRY_STATUS(read_scored_entry(json, result));
  MUSTER_TRY_STATUS(read_name_list(get_or_null(json, "filters"), *result.mutable_filters()));
  if (const auto definition = get_string(json, "definition"))
    result.set_definition_digest(std::string(sha256(*definition).view()));
  // The Python package makes some of the corrections, so its report names their edition.
  result.set_metrics_edition(static_cast<uint32_t>(
      std::clamp<int64_t>(get_int(json, "edition").value_or(0), 0, wire::kMetricsEdition)));
  result.set_num_fewshot(static_cast<int32_t>(get_int(json, "num_fewshot").value_or(0)));
  result.set_documents(std::clamp<int64_t>(get_int(json, "documents").value_or(0), 0, INT32_MAX));
  if (const std::string type = short_label(json, "output_type"); eval::to_output(type))
    result.set_output_type(type);
  wire::set_notes(wire::notes_of_text(get_string(json, "note").value_or("")), result);
  for (uint32_t index = 0; pb::Metric & metric : *result.mutable_metrics()) {
    metric.mutable_traits()->set_value_index(index++);
    metric.mutable_traits()->set_is_proportion(metric.traits().is_mean());
  }
  for (const Json& sample : get_or_null(json, "samples")) {
    MUSTER_TRY(task.verdicts.emplace_back(), read_sample(sample, result));
  }
  // The samples of a large job have too many values to be parsed at once.
  std::istringstream lines(get_string(json, "sample_lines").value_or(""));
  for (std::string line; std::getline(lines, line);) {
    MUSTER_TRY(const Json sample, parse_json(line, line.size()));
    MUSTER_TRY(task.verdicts.emplace_back(), read_sample(sample, result));
  }
  add_reasons(task);
  return {};
}

Result<GroupScores> read_group_scores(const Json& json) {
  GroupScores group{.weight_by_size = get_or_null(json, "weight_by_size") != false,
                    .aggregates = get_or_null(json, "aggregates") == true};
  MUSTER_TRY(*group.result.mutable_group(), get_string(json, "group"));
  MUSTER_TRY_STATUS(read_scored_entry(json, group.result));
  MUSTER_TRY_STATUS(
      read_name_list(get_or_null(json, "children"), *group.result.mutable_children()));
  return group;
}

pb::JobRequest read_reported_settings(const Json& json, const std::string& source) {
  pb::JobRequest request;
  for (const wire::JobOption& option : wire::kJobOptions) {
    if (option.comparison == wire::JobOption::Comparison::kSeparates)
      option.set(get_or_null(json, option.field), request);
  }
  request.mutable_lm_eval()->set_version(source.substr(source.rfind(' ') + 1));
  return request;
}

}  // namespace

Result<ScoreReport> read_score_report(const Json& json) {
  MUSTER_TRY_STATUS(wire::check_keys(json, {"source", "version", "tasks", "groups", "settings"}));
  ScoreReport report{.source = short_label(json, "source")};
  JobScores& scores = report.scores;
  for (const Json& entry : get_or_null(json, "tasks")) {
    const Status read = read_task_scores(entry, scores.tasks.emplace_back());
    if (!read) return fail(read.error().in("task '" + short_label(entry, "task") + "'"));
  }
  pb::JobResult groups;
  for (const Json& entry : get_or_null(json, "groups")) {
    MUSTER_TRY(scores.groups.emplace_back(), read_group_scores(entry));
    *groups.add_groups() = scores.groups.back().result;
  }
  MUSTER_TRY_STATUS(wire::check_scores(groups));
  if (json.contains("settings"))
    report.settings = read_reported_settings(json["settings"], report.source);
  return report;
}

}  // namespace muster::host
