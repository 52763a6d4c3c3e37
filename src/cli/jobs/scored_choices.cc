#include "cli/jobs/scored_choices.h"

#include <cstdio>
#include <set>
#include <utility>

#include "client/ended_run.h"
#include "client/job_pages.h"
#include "eval/repeats.h"
#include "results/answer_row.h"
#include "wire/results/metric_traits.h"
#include "wire/results/partial_result.h"

namespace muster::cli {
namespace {

Result<client::ScoredResponses> picks_as_responses(results::AnswerSource source,
                                                   const pb::Metric& metric, bool is_for_json) {
  client::ScoredResponses scored;
  scored.set.name = source.task.task;
  scored.metrics.push_back(metric);
  const auto take = [&](const results::AnswerDocument& document) {
    for (const results::AnswerRow& row : document.samples) {
      scored.set.texts.push_back({.problem = scored.set.problems.size()});
      scored.set.problems.push_back({.question = row.question, .targets = {row.labelled_target()}});
      scored.set.numbers.push_back(row.doc_id);
      scored.scores.push_back(row.score.value_or(0));
      scored.grades.emplace_back(row.grade).set_answer(is_for_json ? row.labelled_raw_response()
                                                                   : row.labelled_response());
    }
  };
  MUSTER_TRY_STATUS(results::read_answer_rows(std::move(source), metric.name(), take));
  return scored;
}

// The name of a task or group, with those of everything in it.
std::set<std::string> selected_task_names(const pb::JobRow& row, const std::string& only) {
  std::set<std::string> selected{only};
  for (const pb::GroupResult& group : wire::scores_of(row).groups()) {  // Parents come first.
    if (selected.contains(group.group()))
      selected.insert(group.children().begin(), group.children().end());
  }
  return selected;
}

Result<results::AnswerSource> stored_answer_source(client::PoolClient& pool, const pb::JobRow& row,
                                                   const client::EndedRun& run,
                                                   pb::TaskResult result) {
  MUSTER_TRY(eval::TaskData task, client::read_run_task(pool, row, result));
  // The result of a task that was not scored does not tell its documents.
  if (row.state() != pb::JOB_STATE_DONE)
    result.set_repeats(eval::samples_per_document(task, row.request().repeats()));
  wire::ItemCursor answers = run.answers(result.task());
  return results::AnswerSource{std::move(task), std::move(result), std::move(answers)};
}

}  // namespace

Result<bool> read_scored_choices(client::PoolClient& pool, const pb::JobRow& row,
                                 const std::string& only, bool is_for_json,
                                 const std::function<void(const client::ScoredResponses&)>& take) {
  const std::set<std::string> selected = selected_task_names(row, only);
  MUSTER_TRY(const auto run, client::EndedRun::open(pool, row));
  bool has_any = false;
  for (const pb::TaskResult& result : run.tasks()) {
    const pb::Metric* metric = wire::main_metric(result);
    const auto output =
        eval::to_output(result.output_type()).value_or(eval::Output::kMultipleChoice);
    if (metric == nullptr || output != eval::Output::kMultipleChoice ||
        !wire::traits_of(result.task(), *metric).is_proportion() ||
        metric->traits().lower_is_better())
      continue;
    if (!only.empty() && !selected.contains(result.task())) continue;
    MUSTER_TRY(auto source, stored_answer_source(pool, row, run, result));
    MUSTER_TRY(const auto scored, picks_as_responses(std::move(source), *metric, is_for_json));
    take(scored);
    has_any = true;
  }
  return has_any;
}

Status print_answer_rows(client::PoolClient& pool, const pb::JobRow& row, const std::string& only) {
  const std::set<std::string> selected = selected_task_names(row, only);
  MUSTER_TRY(const auto run, client::EndedRun::open(pool, row));
  for (const pb::TaskResult& result : run.tasks()) {
    if (!only.empty() && !selected.contains(result.task())) continue;
    const auto print = [&](const results::AnswerDocument& document) {
      for (size_t sample = 0; sample < document.samples.size(); ++sample) {
        Json line{{"task", result.task()}, {"doc_id", nullptr}, {"sample", sample}};
        line.update(results::answer_row_json(document.samples[sample]));
        line["metrics"] = document.metrics;
        std::printf("%s\n", line.dump(-1, ' ', true, Json::error_handler_t::replace).c_str());
      }
    };
    MUSTER_TRY(auto source, stored_answer_source(pool, row, run, result));
    MUSTER_TRY_STATUS(results::read_answer_rows(std::move(source), "", print));
  }
  return {};
}

}  // namespace muster::cli
