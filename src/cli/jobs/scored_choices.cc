#include "cli/jobs/scored_choices.h"

#include <set>
#include <utility>

#include "client/ended_run.h"
#include "client/job_pages.h"
#include "results/answer_pairs.h"
#include "results/item_scores.h"
#include "wire/results/grades.h"
#include "wire/results/partial_result.h"

namespace muster::cli {
namespace {

Result<client::ScoredResponses> picks_as_responses(const eval::TaskData& task,
                                                   wire::ItemCursor answers,
                                                   const pb::Metric& metric) {
  client::ScoredResponses scored;
  scored.set.name = task.task;
  scored.metrics.push_back(metric);
  for (size_t i = 0; i < task.items.size(); ++i) {
    const eval::Item item = task.items[i];
    MUSTER_TRY(const pb::ItemResult* result, answers.at(i, item.requests.size()));
    auto pick = results::shown_answer(item, *result, metric.name());
    auto& problem = scored.set.problems.emplace_back();
    problem.question = results::shown_question(item);
    problem.targets.push_back(results::shown_target(task.scoring, item));
    pick.grade.set_answer(pick.text);
    scored.set.numbers.push_back(item.doc_id);
    scored.set.texts.push_back({.problem = i});
    scored.scores.push_back(
        results::stored_value(metric, *result).value_or(wire::is_right(pick.grade) ? 1 : 0));
    scored.grades.push_back(std::move(pick.grade));
  }
  return scored;
}

}  // namespace

Result<bool> read_scored_choices(client::PoolClient& pool, const pb::JobRow& row,
                                 const std::string& only,
                                 const std::function<void(const client::ScoredResponses&)>& take) {
  std::set<std::string> selected{only};
  for (const pb::GroupResult& group : wire::scores_of(row).groups()) {  // Parents come first.
    if (selected.contains(group.group()))
      selected.insert(group.children().begin(), group.children().end());
  }
  MUSTER_TRY(const auto run, client::EndedRun::open(pool, row));
  bool has_any = false;
  for (const pb::TaskResult& result : run.tasks()) {
    const pb::Metric* metric = wire::main_metric(result);
    const auto output =
        eval::to_output(result.output_type()).value_or(eval::Output::kMultipleChoice);
    if (metric == nullptr || output != eval::Output::kMultipleChoice ||
        !wire::traits_of(result.task(), *metric).is_proportion())
      continue;
    if (!only.empty() && !selected.contains(result.task())) continue;
    MUSTER_TRY(const eval::TaskData task, client::read_run_task(pool, row, result));
    MUSTER_TRY(const auto scored, picks_as_responses(task, run.answers(task.task), *metric));
    take(scored);
    has_any = true;
  }
  return has_any;
}

}  // namespace muster::cli
