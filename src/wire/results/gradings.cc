#include "wire/results/gradings.h"

#include <algorithm>
#include <map>
#include <utility>

#include "base/printable.h"
#include "wire/results/grades.h"
#include "wire/results/notes.h"

namespace muster::wire {
namespace {

void replace_scorer_metrics(const Metrics& source, Metrics& metrics) {
  while (!metrics.empty() && metrics.rbegin()->traits().is_of_scorer()) metrics.RemoveLast();
  for (const pb::Metric& metric : source) {
    if (metric.traits().is_of_scorer()) *metrics.Add() = metric;
  }
}

void replace_task_grading(const pb::TaskResult& source, pb::TaskResult& task) {
  replace_scorer_metrics(source.metrics(), *task.mutable_metrics());
  *task.mutable_misses() = source.misses();
  task.set_metrics_edition(source.metrics_edition());
  if (source.target_kind() != pb::TARGET_KIND_UNSPECIFIED)
    task.set_target_kind(source.target_kind());
  task.clear_judge_check();
  if (source.has_judge_check()) *task.mutable_judge_check() = source.judge_check();
  Notes notes = without_kind(notes_of(task), pb::Note::SCORER);
  for (const pb::Note& note : source.notes()) {
    if (note.kind() == pb::Note::SCORER) notes.push_back(note);
  }
  set_notes(std::move(notes), task);
}

}  // namespace

Result<const pb::Grading*> choose_grading(const Gradings& gradings, std::string_view name) {
  if (name == kDefaultGrading) return nullptr;
  if (name.empty()) {
    const auto leading = std::ranges::find_if(gradings, &pb::Grading::leads);
    return leading == gradings.end() ? nullptr : &*leading;
  }
  std::map<std::string, const pb::Grading*> by_prefix;
  std::string known = kDefaultGrading;
  for (const pb::Grading& grading : gradings) {
    const pb::GradingInfo& info = grading.info();
    if (info.id() == name || info.scorer() == name) return &grading;
    if (info.scorer().starts_with(name)) by_prefix.emplace(info.scorer(), &grading);
    known += ", " + printable(info.scorer());
  }
  if (by_prefix.size() == 1) return by_prefix.begin()->second;
  return fail(Code::kNotFound,
              (by_prefix.empty() ? "no grading is named '" : "several gradings begin with '") +
                  printable(name) + "'; the run has: " + known);
}

pb::JobResult graded_part(const pb::JobResult& result) {
  pb::JobResult part;
  for (const pb::TaskResult& task : result.tasks()) {
    if (!task.has_grading()) continue;
    pb::TaskResult& graded = *part.add_tasks();
    graded.set_task(task.task());
    replace_task_grading(task, graded);
  }
  for (const pb::GroupResult& group : result.groups()) {
    pb::GroupResult& graded = *part.add_groups();
    graded.set_group(group.group());
    replace_scorer_metrics(group.metrics(), *graded.mutable_metrics());
  }
  return part;
}

void apply_grading(const pb::Grading& grading, pb::JobRow& run) {
  if (!run.has_result()) return;
  std::map<std::string_view, const pb::TaskResult*> tasks;
  for (const pb::TaskResult& task : grading.scores().tasks()) tasks[task.task()] = &task;
  for (pb::TaskResult& task : *run.mutable_result()->mutable_tasks()) {
    const auto found = tasks.find(task.task());
    if (found == tasks.end()) continue;
    replace_task_grading(*found->second, task);
    *task.mutable_grading() = grading.info();
  }
  const auto& groups = grading.scores().groups();
  for (pb::GroupResult& group : *run.mutable_result()->mutable_groups()) {
    const auto found = std::ranges::find(groups, group.group(), &pb::GroupResult::group);
    if (found != groups.end()) replace_scorer_metrics(found->metrics(), *group.mutable_metrics());
  }
}

void apply_grades(const pb::ItemScores& grades, pb::ItemChunk& chunk) {
  int64_t index = int64_t{chunk.first()} - grades.first();
  for (pb::ItemResult& item : *chunk.mutable_results()) {
    if (index >= 0 && index < grades.items_size()) {
      const pb::ItemScore& score = grades.items(static_cast<int>(index));
      *item.mutable_values() = score.values();
      *item.mutable_grade() = score.grade();
    }
    ++index;
  }
}

bool is_same_grading(const pb::TaskResult& a, const pb::TaskResult& b) {
  const pb::Metric *of_a = scorer_metric(a.metrics()), *of_b = scorer_metric(b.metrics());
  return of_a != nullptr && of_b != nullptr &&
         split_metric_name(of_a->name()).filter == split_metric_name(of_b->name()).filter &&
         a.grading().version() == b.grading().version() &&
         ranked_edition(*of_a) == ranked_edition(*of_b) &&
         a.metrics_edition() == b.metrics_edition();
}

Json grading_json(const pb::GradingInfo& info) {
  Json json{{"scorer", info.scorer()}, {"kind", "rules"}, {"version", info.version()}};
  if (info.kind() == pb::GradingInfo::FUNCTION) json["kind"] = "function";
  if (info.kind() != pb::GradingInfo::JUDGE) return json;
  json["kind"] = "judge";
  json["judge"] = info.judge();
  json["judge_commit"] = info.judge_commit();
  json["prompt_hash"] = info.prompt_hash();
  return json;
}

}  // namespace muster::wire
