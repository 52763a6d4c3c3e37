#include "host/tasks/job_evaluation.h"

#include <algorithm>
#include <map>
#include <utility>

#include "eval/documents_digest.h"
#include "eval/repeats.h"
#include "host/scores/repeat_metrics.h"
#include "host/tasks/group_results.h"
#include "wire/bounds.h"
#include "wire/results/merge_scores.h"
#include "wire/results/metric_traits.h"
#include "wire/score_limits.h"

namespace muster::host {
namespace {

// The first sample of each document, by doc_id.
Result<std::map<int64_t, size_t>> first_samples(const eval::TaskData& task,
                                                const std::vector<SampleScore>& samples,
                                                uint32_t repeats) {
  std::map<int64_t, size_t> first;
  bool fits = samples.size() % repeats == 0;
  for (size_t i = 0; i < samples.size(); ++i) {
    fits &= first.try_emplace(samples[i].doc_id, i).first->second == i - i % repeats;
  }
  for (const eval::Item& item : task.items) fits &= first.contains(item.doc_id);
  if (fits) return first;
  return fail(Code::kDataLoss, task.task + ": the scores do not match the job's documents");
}

// Where the samples have the main metric, if that is a share that can make an answer right.
std::optional<size_t> index_of_rightness(const TaskScores& scores) {
  const pb::Metric* main = wire::main_metric(scores.result);
  if (main == nullptr || !main->traits().has_value_index() || main->traits().lower_is_better())
    return std::nullopt;
  const size_t index = main->traits().value_index();
  const auto is_share = [&](const SampleScore& one) {
    return one.values[index] >= 0 && one.values[index] <= 1;
  };
  return std::ranges::all_of(scores.samples, is_share) ? std::optional(index) : std::nullopt;
}

pb::ItemScore item_score_of(const SampleScore& sample, std::optional<size_t> rightness) {
  pb::ItemScore score;
  score.mutable_values()->Assign(sample.values.begin(), sample.values.end());
  for (size_t i = 0; i < std::min(sample.answers.size(), wire::kMaxFilters); ++i) {
    score.add_answers(wire::fit_text(sample.answers[i], wire::kMaxAnswerBytes));
  }
  score.set_is_right(rightness && sample.values[*rightness] == 1);
  return score;
}

void add_group_members(const pb::GroupResult& group, const JobScores& scores,
                       const pb::JobResult& result, std::vector<GroupMember>& members) {
  for (const std::string& child : group.children()) {
    for (const pb::TaskResult& task : result.tasks()) {
      if (task.task() == child)
        members.push_back({&task, task.evaluated_documents(), task.documents()});
    }
    for (const GroupScores& other : scores.groups) {
      if (other.result.group() == child) add_group_members(other.result, scores, result, members);
    }
  }
}

// lm-eval's standard error of a group is that of one round, so it does not hold for their mean.
void derive_group_metrics(const GroupScores& scores, const std::vector<GroupMember>& members,
                          uint32_t repeats, pb::GroupResult& group) {
  group.clear_metrics();
  for (const pb::Metric& base : scores.result.metrics()) {
    const int first = group.metrics_size();
    const std::vector<std::string> keys = repeat_metric_keys(base.name(), repeats);
    std::vector<GroupMember> sampled = members;
    std::erase_if(sampled, [&](const GroupMember& member) {
      return wire::find_metric(member.result->metrics(), keys.front()) == nullptr;
    });
    if (sampled.empty()) {
      *group.add_metrics() = base;
      continue;
    }
    for (const std::string& key : keys) {
      if (const auto metric = pooled_metric(key, sampled, scores.weight_by_size))
        *group.add_metrics() = *metric;
    }
    group.mutable_metrics(first)->mutable_traits()->set_is_main(base.traits().is_main());
  }
}

void add_scored_groups(const JobScores& scores, uint32_t repeats, pb::JobResult& result) {
  for (const GroupScores& given : scores.groups) {
    std::vector<GroupMember> members;
    add_group_members(given.result, scores, result, members);
    if (members.empty()) continue;
    pb::GroupResult& group = *result.add_groups() = given.result;
    bool has_repeats = false;
    for (const GroupMember& member : members) {
      group.set_items(group.items() + member.items);
      group.set_documents(group.documents() + member.documents);
      has_repeats |= member.result->repeats() > 1;
    }
    if (has_repeats) derive_group_metrics(given, members, repeats, group);
  }
}

}  // namespace

Status add_task_scores(const eval::TaskData& task, TaskScores scores, uint32_t repeats,
                       JobEvaluation& evaluation) {
  repeats = eval::samples_per_document(task, repeats);
  MUSTER_TRY(const auto first, first_samples(task, scores.samples, repeats));
  if (repeats > 1) derive_repeat_metrics(repeats, scores);
  const auto rightness = index_of_rightness(scores);
  pb::ItemScores& items = evaluation.items.emplace_back();
  items.set_task(task.task);
  std::vector<Digest> documents;
  for (size_t i = 0; i < task.items.size(); ++i) {
    const eval::Item& item = task.items[i];
    pb::ItemScore& score = *items.add_items() =
        item_score_of(scores.samples[first.at(item.doc_id) + i % repeats], rightness);
    score.set_continues_document(i > 0 && task.items[i - 1].doc_id == item.doc_id);
    if (!score.continues_document()) documents.push_back(eval::document_digest(item));
  }
  pb::TaskResult& result = *evaluation.result.add_tasks() = std::move(scores.result);
  while (std::cmp_greater(result.filters_size(), wire::kMaxFilters))
    result.mutable_filters()->RemoveLast();
  result.set_evaluated_documents(std::ssize(documents));
  result.set_documents_digest(std::string(eval::frozen_digest(documents).view()));
  if (result.documents() == 0) result.set_documents(task.documents);
  if (task.scoring.external)
    result.set_output_type(std::string(eval::to_string(*task.scoring.external)));
  if (std::cmp_greater(result.metrics_size(), wire::kMaxMetrics)) {
    return fail(Code::kUnsupported, task.task + " has " + std::to_string(result.metrics_size()) +
                                        " metrics; the limit is " +
                                        std::to_string(wire::kMaxMetrics));
  }
  return wire::check_scores(items);
}

Result<JobEvaluation> evaluation_from_scores(const std::vector<eval::TaskData>& tasks,
                                             JobScores scores, uint32_t repeats) {
  JobEvaluation evaluation;
  for (const eval::TaskData& task : tasks) {
    const auto found = std::ranges::find_if(
        scores.tasks, [&](const TaskScores& one) { return one.result.task() == task.task; });
    if (found == scores.tasks.end()) continue;
    MUSTER_TRY_STATUS(add_task_scores(task, std::move(*found), repeats, evaluation));
  }
  add_scored_groups(scores, repeats, evaluation.result);
  MUSTER_TRY_STATUS(wire::check_scores(evaluation.result));
  return evaluation;
}

}  // namespace muster::host
