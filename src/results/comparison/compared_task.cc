#include "results/comparison/compared_task.h"

#include <algorithm>
#include <cmath>
#include <string_view>
#include <utility>

#include "eval/metric.h"
#include "wire/results/document_count.h"
#include "wire/results/grades.h"
#include "wire/results/item_marks.h"
#include "wire/route.h"

namespace muster::results {
namespace {

// 1 where an item is right, 0 where it is not.
std::vector<double> values_of(const std::string& marks, size_t count) {
  std::vector<double> values;
  for (const char mark : marks.substr(0, count)) {
    values.push_back((wire::marks_of(mark) & wire::item_mark::kRight) != 0 ? 1 : 0);
  }
  return values;
}

}  // namespace

bool ComparedTask::is_uploaded() const {
  return wire::route_of(run.row.request(), result).is_upload();
}

bool ComparedTask::has_failed(size_t document) const {
  if (!result.has_incomplete()) return false;
  const auto samples = static_cast<size_t>(wire::items_per_document(result));
  const std::string_view all = marks.marks();
  return std::ranges::any_of(all.substr(std::min(document * samples, all.size()), samples),
                             [](char mark) { return wire::is_failed(wire::marks_of(mark)); });
}

const Result<TaskQuestions>& ComparedTask::questions(const CompareSources& sources) const {
  if (known_questions) return *known_questions;
  if (!sources.questions)
    return known_questions.emplace(fail(Code::kUnsupported, "the questions were not read"));
  Result<TaskQuestions>& read = known_questions.emplace(sources.questions(run, result));
  // A failed row must not count as a sample of its question, so it gets a key of its own.
  for (size_t i = 0; read && i < read->documents.size(); ++i) {
    if (has_failed(i)) read->documents[i].in_run = i;
  }
  if (!read || read->documents.size() == documents()) return read;
  return known_questions.emplace(fail(Code::kDataLoss, "the job's pages lack some of its items"));
}

Result<std::vector<double>> ComparedTask::values(const std::string& metric, size_t count,
                                                 const CompareSources& sources) const {
  const pb::TaskResult& task = result;
  // The marks of release 1 are always those of a proportion.
  if (metric.empty() && task.output_type().empty()) return values_of(marks.marks(), count);
  if (wire::is_unscored(task)) return fail(Code::kFailed, "the pool computed no metrics");
  if (has_no_targets(task) && !metric.starts_with(wire::kScorerMetric))
    return fail(Code::kFailed, "the questions have no targets");
  const pb::Metric* found = counterpart_in(task, metric);
  if (found == nullptr) {
    return fail(Code::kFailed, "a run lacks " + (metric.empty() ? "its main metric" : metric));
  }
  const pb::MetricTraits traits = wire::traits_of(task.task(), *found);
  auto marked = traits.is_main() ? values_from_marks(task, marks.marks()) : std::nullopt;
  if (marked && marked->size() >= count) {
    marked->resize(count);
    return *std::move(marked);
  }
  const wire::Route route = wire::route_of(run.row.request(), task);
  if ((route.uses_lm_eval || route.is_reported) &&
      !(traits.has_value_index() && (traits.is_mean() || traits.lower_is_better()))) {
    return fail(Code::kFailed, metric + " is not a mean over documents");
  }
  if (!traits.is_mean() && !traits.lower_is_better()) {
    return fail(Code::kFailed, metric + " is an estimate for the whole task; use its raw mean");
  }
  if (!traits.has_value_index()) {
    return fail(Code::kFailed, "a run does not have each answer's value of " + metric);
  }
  if (!sources.values) return fail(Code::kFailed, "only 'muster compare' tests " + metric);
  return sources.values(run, task, traits.value_index(), count);
}

std::optional<ComparedTask> compared_task(std::span<const RunItems> parts,
                                          const std::string& task) {
  for (const RunItems& run : parts) {
    const auto& results = run.row.result().tasks();
    const auto result = std::ranges::find(results, task, &pb::TaskResult::task);
    const auto marks = std::ranges::find(run.tasks, task, &pb::TaskMarks::task);
    if (result != results.end() && marks != run.tasks.end())
      return ComparedTask{run, *result, *marks};
  }
  return std::nullopt;
}

std::string without_average(std::string name) {
  if (name.starts_with("avg@")) name.insert(0, "pass@1_");  // Code tasks drop that base name.
  const size_t at = name.find("_avg@");
  if (at != std::string::npos) name.erase(at, name.find(',', at) - at);
  return name;
}

const pb::Metric* counterpart_in(const pb::TaskResult& task, const std::string& name) {
  if (const pb::Metric* same = wire::find_metric(task.metrics(), name)) return same;
  for (const pb::Metric& metric : task.metrics()) {
    if (without_average(metric.name()) == without_average(name)) return &metric;
  }
  return nullptr;
}

std::string without_scorer(const std::string& name) {
  return name.starts_with(wire::kScorerMetric) ? wire::split_metric_name(name).metric : name;
}

const pb::Metric* counterpart_of_any_scorer(const pb::TaskResult& task, const std::string& name) {
  const pb::Metric* same = counterpart_in(task, name);
  return same != nullptr ? same
                         : named_metric(task.metrics(), without_average(without_scorer(name)));
}

bool has_no_targets(const pb::TaskResult& task) {
  return !task.questions_digest().empty() && task.questions_digest() == task.documents_digest();
}

std::optional<std::vector<double>> values_from_marks(const pb::TaskResult& task,
                                                     const std::string& marks) {
  const pb::Metric* main = wire::main_metric(task);
  const auto samples = static_cast<size_t>(wire::items_per_document(task));
  if (main == nullptr || samples == 0) return std::nullopt;
  const pb::MetricTraits traits = wire::traits_of(task.task(), *main);
  std::vector<double> of_items = values_of(marks, marks.size());
  if (samples == 1 && traits.is_proportion() && !traits.lower_is_better()) return of_items;
  // Partial credit, which a mark cannot hold, would show as a difference between the means.
  if (samples == 1 || marks.empty() || !traits.is_mean() ||
      std::abs(eval::mean(of_items) - main->value()) > 1e-12)
    return std::nullopt;
  std::vector<double> values(of_items.size() / samples);
  for (size_t i = 0; i < values.size() * samples; ++i) values[i / samples] += of_items[i];
  for (double& value : values) value /= static_cast<double>(samples);
  return values;
}

}  // namespace muster::results
