#include "host/scores/score_job.h"

#include <algorithm>
#include <map>
#include <utility>

#include "eval/documents_digest.h"
#include "eval/repeats.h"
#include "eval/tasks/evaluate.h"
#include "host/scores/group_results.h"
#include "host/scores/repeat_metrics.h"
#include "wire/bounds.h"
#include "wire/pages/item_requests.h"
#include "wire/results/merge_scores.h"
#include "wire/score_limits.h"
#include "wire/segments.h"

namespace muster::host {
namespace {

Result<AnsweredTask> final_answers(const eval::TaskData& task,
                                   const std::vector<roles::Responses>& settled, uint32_t repeats) {
  const Error mismatch{Code::kDataLoss, task.task + ": the answers do not match the requests"};
  AnsweredTask answered{.data = &task, .rounds = eval::samples_per_document(task, repeats)};
  if (settled.size() != task.items.size()) return fail(mismatch);
  if (settled.size() % answered.rounds != 0)
    return fail(Code::kDataLoss, task.task + ": the items do not match --repeats");
  for (size_t i = 0; i < settled.size(); ++i) {
    const std::vector<eval::Request> requests = task.items.read(i, eval::Detail::kScoring).requests;
    std::vector<pb::Response> whole = settled[i].whole();
    for (pb::Response& response : whole)
      response = wire::without_voting_fields(std::move(response));
    auto& answers = answered.answers.emplace_back(wire::to_responses(whole));
    if (answers.size() != requests.size()) return fail(mismatch);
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
    MUSTER_TRY(evaluation.items.emplace_back(), score_items(task, rounds, scores));
  }
  result.set_items(std::ssize(task.items));
  if (result.documents() == 0) result.set_documents(task.documents);
  *evaluation.result.add_tasks() = std::move(result);
  return {};
}

}  // namespace

Result<JobEvaluation> score_job(const roles::Evaluate& command, const Scorer& scorer) {
  const roles::FrozenTasks& tasks = *command.tasks;
  if (command.responses->size() != tasks.size()) {
    return fail(Code::kDataLoss, "the answers do not match the job's tasks");
  }
  const uint32_t repeats = command.row.request().repeats();
  std::vector<AnsweredTask> answered;
  for (size_t i = 0; i < tasks.size(); ++i) {
    MUSTER_TRY(answered.emplace_back(), final_answers(tasks[i], (*command.responses)[i], repeats));
  }
  MUSTER_TRY(JobScores scores, scorer(answered));
  MUSTER_TRY(auto evaluation, summarize_verdicts(tasks, std::move(scores), repeats));
  if (evaluation.result.tasks_size() == std::ssize(tasks)) return evaluation;
  return fail(Code::kFailed, "the scorer did not score every task of the job");
}

Result<JobEvaluation> summarize_verdicts(const std::vector<eval::TaskData>& tasks, JobScores scores,
                                         uint32_t repeats) {
  JobEvaluation evaluation;
  for (const eval::TaskData& task : tasks) {
    const auto found = std::ranges::find_if(
        scores.tasks, [&](const TaskScores& one) { return one.result.task() == task.task; });
    if (found == scores.tasks.end()) continue;
    const uint32_t rounds = eval::samples_per_document(task, repeats);
    MUSTER_TRY_STATUS(add_scored_task(task, std::move(*found), rounds, evaluation));
  }
  add_group_results(scores.groups, repeats, evaluation.result);
  MUSTER_TRY_STATUS(wire::check_scores(evaluation.result));
  return evaluation;
}

roles::Evaluated to_event(const roles::Evaluate& command, Result<JobEvaluation> evaluation) {
  if (!evaluation) return {command.run, fail(evaluation.error())};
  return {command.run, std::move(evaluation->result), std::move(evaluation->items)};
}

}  // namespace muster::host
