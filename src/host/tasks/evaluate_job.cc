#include "host/tasks/evaluate_job.h"

#include <algorithm>

#include "eval/documents_digest.h"
#include "eval/exact_match.h"
#include "eval/repeats.h"
#include "eval/tasks/evaluate.h"
#include "host/tasks/group_results.h"
#include "wire/pages/item_requests.h"
#include "wire/results/metric_traits.h"
#include "wire/results/notes.h"

namespace muster::host {
namespace {

pb::Metric metric_message(const eval::Score& score, const eval::Scoring& scoring) {
  pb::Metric metric;
  metric.set_name(score.metric.key());
  metric.set_value(score.value);
  if (score.stderr_value) metric.set_stderr(*score.stderr_value);
  pb::MetricTraits& traits = *metric.mutable_traits();
  traits.set_is_main(score.metric.is_main);
  traits.set_lower_is_better(!score.metric.higher_is_better());
  traits.set_is_proportion(score.metric.is_proportion());
  traits.set_is_mean(score.metric.aggregation == eval::Aggregation::kMean);
  const auto listed =
      std::find_if(scoring.metrics.begin(), scoring.metrics.end(),
                   [&](const eval::Metric& one) { return one.key() == metric.name(); });
  traits.set_value_index(static_cast<uint32_t>(listed - scoring.metrics.begin()));
  return metric;
}

Result<pb::TaskResult> evaluate_task(const eval::TaskData& task,
                                     const std::vector<std::vector<pb::Response>>& settled) {
  const auto answers = [](const eval::Item& item, const std::vector<pb::Response>& responses) {
    return item.requests.size() == responses.size();
  };
  if (!std::equal(task.items.begin(), task.items.end(), settled.begin(), settled.end(), answers)) {
    return fail(Code::kDataLoss, task.task + ": the answers do not match the requests");
  }
  pb::TaskResult result;
  result.set_task(task.task);
  result.set_documents_digest(std::string(eval::documents_digest(task.items).view()));
  if (task.config.contains(eval::kConversationsHash)) {
    const Json definition = Json::array({task.config, eval::to_json(task.scoring)});
    result.set_definition_digest(std::string(eval::document_hash(definition).view()));
  }
  if (task.scoring.metrics.empty()) return result;
  std::vector<std::vector<eval::Response>> responses;
  responses.reserve(settled.size());
  for (const auto& of_item : settled) responses.push_back(wire::to_responses(of_item));
  const eval::Evaluation evaluation = eval::evaluate(task, responses);
  for (const eval::Score& score : evaluation.scores) {
    *result.add_metrics() = metric_message(score, task.scoring);
  }
  wire::set_notes({wire::make_note(pb::Note::ESTIMATE, evaluation.estimate_note),
                   wire::make_note(pb::Note::OTHER, evaluation.note)},
                  result);
  return result;
}

SampleScore score_sample(const eval::Scoring& scoring, const std::vector<eval::Filter>& filters,
                         const eval::Item& item, const std::vector<eval::Response>& responses) {
  SampleScore sample{.doc_id = item.doc_id, .values = eval::judge(scoring, item, responses)};
  const std::string text = eval::answer_text(item.requests.front().generation, responses.front());
  for (const eval::Filter& filter : filters) {
    const std::string answer = eval::filtered(filter, text);
    sample.answers.push_back(
        answer == eval::kNoFilterMatch
            ? ""
            : eval::normalized_answer(scoring.exact_match, answer).value_or(answer));
  }
  return sample;
}

// Evaluates the first samples of all documents, then the second ones, and so on, and averages.
Result<pb::TaskResult> mean_of_rounds(eval::TaskData task,
                                      const std::vector<std::vector<pb::Response>>& settled,
                                      uint32_t repeats) {
  if (settled.size() != task.items.size() || settled.size() % repeats != 0) {
    return fail(Code::kDataLoss, task.task + ": the items do not match --repeats");
  }
  std::vector<eval::Item> items = std::exchange(task.items, {});
  pb::TaskResult mean;
  for (uint32_t round = 0; round < repeats; ++round) {
    task.items.clear();
    std::vector<std::vector<pb::Response>> responses;
    for (size_t i = round; i < items.size(); i += repeats) {
      task.items.push_back(std::move(items[i]));
      responses.push_back(settled[i]);
    }
    MUSTER_TRY(const pb::TaskResult result, evaluate_task(task, responses));
    if (round == 0) mean = result;
    if (result.note().size() > mean.note().size()) wire::set_notes(wire::notes_of(result), mean);
    for (pb::Metric& metric : *mean.mutable_metrics()) {
      const pb::Metric* own = wire::find_metric(result.metrics(), metric.name());
      if (own == nullptr) return fail(Code::kFailed, task.task + ": " + result.note());
      metric.set_value(metric.value() + (own->value() - metric.value()) / (round + 1));
    }
  }
  return mean;
}

Status add_evaluated_task(const eval::TaskData& task,
                          const std::vector<std::vector<pb::Response>>& settled, uint32_t repeats,
                          JobEvaluation& evaluation) {
  if (task.scoring.metrics.empty() || eval::samples_per_document(task, repeats) == 1) {
    MUSTER_TRY(*evaluation.result.add_tasks(), evaluate_task(task, settled));
    return {};
  }
  TaskScores scores;
  MUSTER_TRY(scores.result, mean_of_rounds(task, settled, repeats));
  std::vector<eval::Filter> filters;
  for (const eval::Metric& metric : task.scoring.metrics) {
    const eval::Filter& filter = metric.filter;
    if (filter.pattern.empty() || std::ranges::count(filters, filter.name, &eval::Filter::name) > 0)
      continue;
    filters.push_back(filter);
    scores.result.add_filters(filter.name);
  }
  for (size_t i = 0; i < settled.size(); ++i) {
    scores.samples.push_back(
        score_sample(task.scoring, filters, task.items[i], wire::to_responses(settled[i])));
  }
  return add_task_scores(task, std::move(scores), repeats, evaluation);
}

}  // namespace

Result<JobEvaluation> evaluate_job(const roles::Evaluate& command) {
  const roles::FrozenTasks& tasks = *command.tasks;
  if (command.responses->size() != tasks.size()) {
    return fail(Code::kDataLoss, "the answers do not match the job's tasks");
  }
  const uint32_t repeats = command.row.request().repeats();
  JobEvaluation evaluation;
  std::vector<GroupMember> members;
  for (size_t i = 0; i < tasks.size(); ++i) {
    const eval::TaskData& task = tasks[i];
    MUSTER_TRY_STATUS(add_evaluated_task(task, (*command.responses)[i], repeats, evaluation));
    members.push_back({&evaluation.result.tasks(static_cast<int>(i)),
                       std::ssize(task.items) / eval::samples_per_document(task, repeats),
                       task.documents});
  }
  MUSTER_TRY(const auto groups, group_results(command.groups, members));
  evaluation.result.mutable_groups()->Add(groups.begin(), groups.end());
  return evaluation;
}

roles::Evaluated to_event(const roles::Evaluate& command, Result<JobEvaluation> evaluation) {
  if (!evaluation) return {command.run, fail(evaluation.error())};
  return {command.run, std::move(evaluation->result), std::move(evaluation->items)};
}

}  // namespace muster::host
