#include "host/scores/score_job.h"

#include <algorithm>
#include <map>
#include <set>
#include <utility>

#include "eval/documents_digest.h"
#include "eval/repeats.h"
#include "eval/tasks/evaluate.h"
#include "host/scores/group_results.h"
#include "host/scores/incomplete_scores.h"
#include "host/scores/repeat_metrics.h"
#include "host/scores/scorer_calls.h"
#include "wire/bounds.h"
#include "wire/pages/item_requests.h"
#include "wire/results/merge_scores.h"
#include "wire/score_limits.h"
#include "wire/segments.h"

namespace muster::host {
namespace {

Error answers_mismatch(const eval::TaskData& task) {
  return {Code::kDataLoss, task.task + ": the answers do not match the requests"};
}

Result<AnsweredTask> final_answers(const AnsweredPart& part,
                                   const std::vector<roles::Responses>& settled, uint32_t repeats) {
  const eval::TaskData& task = part.data();
  AnsweredTask answered{.data = &task, .rounds = eval::samples_per_document(task, repeats)};
  if (task.items.size() % answered.rounds != 0)
    return fail(Code::kDataLoss, task.task + ": the items do not match --repeats");
  for (size_t i = 0; i < task.items.size(); ++i) {
    const std::vector<eval::Request> requests = task.items.read(i, eval::Detail::kScoring).requests;
    std::vector<pb::Response> whole = settled[part.indices()[i]].whole();
    for (pb::Response& response : whole)
      response = wire::without_voting_fields(std::move(response));
    auto& answers = answered.answers.emplace_back(wire::to_responses(whole));
    if (answers.size() != requests.size()) return fail(answers_mismatch(task));
    for (size_t j = 0; j < answers.size(); ++j) {
      answers[j].text = eval::answer_text(requests[j].generation, answers[j]);
      answers[j].text.shrink_to_fit();
      answers[j].answer_offset = 0;
    }
  }
  return answered;
}

int64_t doc_id_at(const eval::TaskData& task, size_t index) {
  return task.items.read(index, eval::Detail::kScoring).doc_id;
}

// The first verdict of each document, by doc_id.
Result<std::map<int64_t, size_t>> first_verdicts(const eval::TaskData& task,
                                                 const std::vector<eval::Verdict>& verdicts,
                                                 uint32_t rounds) {
  std::map<int64_t, size_t> first;
  bool fits = verdicts.size() % rounds == 0;
  for (size_t i = 0; i < verdicts.size(); ++i) {
    fits &= first.try_emplace(verdicts[i].doc_id, i).first->second == i - i % rounds;
  }
  for (size_t i = 0; i < task.items.size(); ++i) fits &= first.contains(doc_id_at(task, i));
  if (fits) return first;
  return fail(Code::kDataLoss, task.task + ": the scores do not match the job's documents");
}

pb::ItemScore item_score_of(const eval::Verdict& verdict) {
  pb::ItemScore score;
  score.mutable_values()->Assign(verdict.values.begin(), verdict.values.end());
  for (size_t i = 0; i < std::min(verdict.answers.size(), wire::kMaxFilters); ++i) {
    score.add_answers(wire::fit_text(verdict.answers[i], wire::kMaxAnswerBytes));
  }
  score.set_is_right(verdict.is_right());
  return score;
}

// Completes `scores.result`, and returns what to store with each item.
Result<pb::ItemScores> score_items(const eval::TaskData& task, uint32_t rounds,
                                   TaskScores& scores) {
  MUSTER_TRY(const auto first, first_verdicts(task, scores.verdicts, rounds));
  if (rounds > 1) derive_repeat_metrics(rounds, scores);
  pb::ItemScores items;
  items.set_task(task.task);
  std::vector<Digest> documents;
  for (size_t i = 0; i < task.items.size(); ++i) {
    const int64_t doc_id = doc_id_at(task, i);
    pb::ItemScore& score = *items.add_items() =
        item_score_of(scores.verdicts[first.at(doc_id) + i % rounds]);
    score.set_continues_document(i > 0 && doc_id_at(task, i - 1) == doc_id);
    if (!score.continues_document()) documents.push_back(eval::document_digest(task.items[i]));
  }
  pb::TaskResult& result = scores.result;
  while (std::cmp_greater(result.filters_size(), wire::kMaxFilters))
    result.mutable_filters()->RemoveLast();
  result.set_evaluated_documents(std::ssize(documents));
  result.set_documents_digest(std::string(eval::frozen_digest(documents).view()));
  if (task.scoring.external)
    result.set_output_type(std::string(eval::to_string(*task.scoring.external)));
  if (std::cmp_greater(result.metrics_size(), wire::kMaxMetrics)) {
    return fail(Code::kUnsupported, task.task + " has " + std::to_string(result.metrics_size()) +
                                        " metrics; the limit is " +
                                        std::to_string(wire::kMaxMetrics));
  }
  MUSTER_TRY_STATUS(wire::check_scores(items));
  return items;
}

Status add_scored_task(const eval::TaskData& task, TaskScores scores, uint32_t rounds,
                       JobEvaluation& evaluation) {
  pb::TaskResult& result = scores.result;
  if (scores.are_known_to_items && (rounds == 1 || task.scoring.metrics.empty())) {
    // Nothing is added to the items, so they are not written a second time.
    result.clear_filters();
    result.set_documents_digest(std::string(eval::documents_digest(task.items).view()));
  } else {
    MUSTER_TRY(pb::ItemScores items, score_items(task, rounds, scores));
    evaluation.items.push_back(std::move(items));
  }
  result.set_items(std::ssize(task.items));
  if (result.documents() == 0) result.set_documents(task.documents);
  *evaluation.result.add_tasks() = std::move(result);
  return {};
}

// Adds nothing if it fails.
Status add_scored_part(const AnsweredPart& part, const std::string& cause, uint32_t repeats,
                       ScorerOutcome& outcome, JobEvaluation& evaluation) {
  const auto found = outcome.tasks.find(part.data().task);
  if (found == outcome.tasks.end()) {
    *evaluation.result.add_tasks() = part.incomplete({}, cause, {});
    return {};
  }
  MUSTER_TRY(TaskScores scores, std::move(found->second));
  const uint32_t rounds = eval::samples_per_document(part.data(), repeats);
  const std::set<std::string> accuracies = accuracy_names(scores.result, rounds);
  JobEvaluation own;
  MUSTER_TRY_STATUS(add_scored_task(part.data(), std::move(scores), rounds, own));
  MUSTER_TRY_STATUS(wire::check_scores(own.result));
  const pb::TaskResult& result = own.result.tasks(0);
  *evaluation.result.add_tasks() =
      part.has_failures() ? part.incomplete(result, cause, accuracies) : result;
  for (pb::ItemScores& items : own.items)
    evaluation.items.push_back(part.has_failures() ? part.for_all_items(items) : std::move(items));
  return {};
}

// Adds the groups whose tasks are all in `result` or were scored earlier.
Status add_finished_groups(const roles::Evaluate& command, std::vector<GroupScores> groups,
                           pb::JobResult& result) {
  std::set<std::string> open;
  for (const eval::TaskData& task : *command.tasks) open.insert(task.task);
  std::set<std::string> known = open;
  for (const GroupScores& group : groups) known.insert(group.result.group());
  for (const GroupScores& group : groups) {
    for (const std::string& child : group.result.children()) {
      if (group.has_values || known.contains(child)) continue;
      return fail(Code::kUnsupported, group.result.group() + ": the job lacks its task " + child);
    }
  }
  for (const auto& task : command.earlier) open.erase(task->task());
  for (const pb::TaskResult& task : result.tasks()) open.erase(task.task());
  open = with_their_groups(std::move(open), groups);
  std::erase_if(groups, [&](const GroupScores& one) { return open.contains(one.result.group()); });
  add_group_results(groups, command.row.request().repeats(), result, command.earlier);
  return wire::check_scores(result);
}

}  // namespace

Result<JobEvaluation> score_job(const roles::Evaluate& command, const Scorer& scorer) {
  const roles::FrozenTasks& tasks = *command.tasks;
  if (command.responses->size() != tasks.size()) {
    return fail(Code::kDataLoss, "the answers do not match the job's tasks");
  }
  const uint32_t repeats = command.row.request().repeats();
  std::map<size_t, AnsweredPart> parts;
  std::vector<AnsweredTask> answered;
  for (size_t i = 0; i < tasks.size(); ++i) {
    const auto& responses = (*command.responses)[i];
    if (responses.empty() && (command.is_early || !tasks[i].items.empty())) continue;
    if (responses.size() != tasks[i].items.size()) return fail(answers_mismatch(tasks[i]));
    const AnsweredPart& part = parts.try_emplace(i, tasks[i], responses).first->second;
    if (part.has_failures() && part.indices().empty()) continue;
    MUSTER_TRY(answered.emplace_back(), final_answers(part, responses, repeats));
  }
  MUSTER_TRY(ScorerOutcome outcome, call_scorer(scorer, std::move(answered), tasks));
  JobEvaluation evaluation;
  size_t unscored = 0;
  for (const auto& [i, part] : parts) {
    std::string cause = i < command.causes.size() ? command.causes[i] : "";
    const Status added = add_scored_part(part, cause, repeats, outcome, evaluation);
    if (added) continue;
    if (!part.has_failures() && ++unscored == parts.size()) return fail(added.error());
    cause += (cause.empty() ? "" : "; ") + added.error().message;
    *evaluation.result.add_tasks() = part.incomplete({}, cause, {});
  }
  MUSTER_TRY_STATUS(add_finished_groups(command, std::move(outcome.groups), evaluation.result));
  return evaluation;
}

Result<JobEvaluation> summarize_verdicts(const std::vector<eval::TaskData>& tasks, JobScores scores,
                                         uint32_t repeats) {
  JobEvaluation evaluation;
  std::map<std::string, TaskScores*> by_name;
  for (TaskScores& task : scores.tasks) by_name.emplace(task.result.task(), &task);
  for (const eval::TaskData& task : tasks) {
    const auto found = by_name.find(task.task);
    if (found == by_name.end()) continue;
    const uint32_t rounds = eval::samples_per_document(task, repeats);
    MUSTER_TRY_STATUS(add_scored_task(task, std::move(*found->second), rounds, evaluation));
  }
  add_group_results(scores.groups, repeats, evaluation.result);
  MUSTER_TRY_STATUS(wire::check_scores(evaluation.result));
  return evaluation;
}

roles::Evaluated to_event(const roles::Evaluate& command, Result<JobEvaluation> evaluation) {
  if (!evaluation) return {command.run, fail(evaluation.error()), {}, command.is_early};
  return {command.run, std::move(evaluation->result), std::move(evaluation->items),
          command.is_early};
}

}  // namespace muster::host
