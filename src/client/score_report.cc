#include "client/score_report.h"

#include <algorithm>
#include <map>
#include <memory>
#include <utility>

#include "client/ended_run.h"
#include "client/job_pages.h"
#include "client/outage.h"
#include "client/rescoring.h"
#include "host/scores/group_results.h"
#include "host/scores/lm_eval_scorer.h"
#include "host/scores/score_job.h"
#include "muster/v1/pages.pb.h"
#include "wire/results/merge_scores.h"
#include "wire/results/partial_result.h"
#include "wire/results/report.h"
#include "wire/score_limits.h"

namespace muster::client {
namespace {

constexpr int kScoredItemsPerCall = 128;
constexpr size_t kPartBytes = 1U << 20;  // The server takes calls of up to 4 MiB.

void add_reported_metrics(const std::string& name,
                          const google::protobuf::RepeatedPtrField<pb::Metric>& metrics,
                          Json& list) {
  for (const pb::Metric& metric : metrics) {
    const size_t comma = metric.name().find(',');
    list.push_back(
        {{"task", name},
         {"metric", metric.name().substr(0, comma)},
         {"filter", comma == std::string::npos ? "none" : metric.name().substr(comma + 1)},
         {"value", metric.value()},
         {"stderr", metric.has_stderr() ? Json(metric.stderr()) : Json()},
         {"higher_is_better", !metric.traits().lower_is_better()}});
  }
}

// The metrics as a wire::Report, which /api/v1 serves. Empty if they exceed its limits.
std::string plain_report(const pb::JobResult& scores, const std::string& source) {
  Json report{{"source", source.empty() ? Json() : Json(source)}};
  for (const auto& task : scores.tasks())
    add_reported_metrics(task.task(), task.metrics(), report["metrics"]);
  for (const auto& group : scores.groups())
    add_reported_metrics(group.group(), group.metrics(), report["metrics"]);
  const std::string text = report.dump();
  return wire::parse_report(text) ? text : "";
}

// Sends `call` and empties it.
Status send_report(PoolClient& pool, const pb::JobRow& row, pb::PutReport& call) {
  call.set_job(row.job());
  call.set_run(row.run());
  const pb::PutReport sent = std::exchange(call, {});
  return through_outage(pool, [&] { return pool.put_report(sent); });
}

// The server reads the job's row for each call, so tasks share calls.
Status send_item_scores(PoolClient& pool, const pb::JobRow& row,
                        const std::vector<pb::ItemScores>& tasks) {
  pb::PutReport call;
  int items = 0;
  size_t bytes = 0;
  for (const pb::ItemScores& task : tasks) {
    for (int first = 0; first < task.items_size(); first += kScoredItemsPerCall) {
      const int end = std::min(first + kScoredItemsPerCall, task.items_size());
      pb::ItemScores& part = call.has_items() ? *call.add_more_items() : *call.mutable_items();
      part.set_task(task.task());
      part.set_first(static_cast<uint32_t>(first));
      part.mutable_items()->Assign(task.items().begin() + first, task.items().begin() + end);
      items += end - first;
      bytes += part.ByteSizeLong();
      if (items + kScoredItemsPerCall <= wire::kMaxReportedItems && bytes < kPartBytes &&
          1 + call.more_items_size() < wire::kMaxReportedTasks)
        continue;
      MUSTER_TRY_STATUS(send_report(pool, row, call));
      items = 0;
      bytes = 0;
    }
  }
  return call.has_items() ? send_report(pool, row, call) : Status();
}

Status send_evaluation(PoolClient& pool, const pb::JobRow& row,
                       const host::JobEvaluation& evaluation, const std::string& source,
                       const pb::JobRequest& settings) {
  MUSTER_TRY_STATUS(send_item_scores(pool, row, evaluation.items));
  pb::PutReport call;
  call.set_report(plain_report(evaluation.result, source));
  size_t bytes = call.report().size();
  for (const pb::TaskResult& task : evaluation.result.tasks()) {
    if (bytes > kPartBytes) {
      MUSTER_TRY_STATUS(send_report(pool, row, call));
      bytes = 0;
    }
    *call.mutable_scores()->add_tasks() = task;
    bytes += task.ByteSizeLong();
  }
  *call.mutable_scores()->mutable_groups() = evaluation.result.groups();
  *call.mutable_settings() = settings;
  return send_report(pool, row, call);
}

// Scores the tasks in which every item is settled or has failed.
Result<host::JobEvaluation> score_finished_tasks(PoolClient& pool,
                                                 const host::LmEvalSettings& lm_eval,
                                                 const pb::JobRow& row) {
  const auto tasks = std::make_shared<roles::FrozenTasks>();
  const auto responses = std::make_shared<roles::SettledResponses>();
  roles::Evaluate command{.tasks = tasks, .responses = responses, .row = row};
  MUSTER_TRY(*tasks, read_job_tasks(pool, row, ""));
  MUSTER_TRY(const EndedRun run, EndedRun::open(pool, row));
  std::map<std::string, std::string> causes;
  for (const pb::TaskResult& task : wire::scores_of(row).tasks())
    causes[task.task()] = task.incomplete().cause();
  for (const eval::TaskData& task : *tasks) {
    const auto finished = causes.find(task.task);
    responses->emplace_back();
    command.causes.emplace_back();
    if (finished == causes.end()) continue;
    command.causes.back() = finished->second;
    MUSTER_TRY(responses->back(), read_settled(run.answers(task.task), task));
  }
  return host::score_job(command, host::lm_eval_scorer(lm_eval, row), lm_eval);
}

// A report has no texts, so this reads them from the pool.
Status grade_reported_tasks(PoolClient& pool, const pb::JobRow& row,
                            const std::vector<eval::TaskData>& tasks,
                            host::JobEvaluation& evaluation) {
  if (row.state() != pb::JOB_STATE_DONE) return {};  // The server refuses the report.
  MUSTER_TRY(const EndedRun run, EndedRun::open(pool, row));
  auto& results = *evaluation.result.mutable_tasks();
  for (pb::ItemScores& scores : evaluation.items) {
    pb::TaskResult& result = *std::ranges::find(results, scores.task(), &pb::TaskResult::task);
    // No metric is a mean of these items if lm-eval's cover more documents than the job has.
    const auto is_mean = [](const pb::Metric& metric) { return metric.traits().is_mean(); };
    if (std::ranges::none_of(result.metrics(), is_mean)) continue;
    const eval::TaskData& task = *std::ranges::find(tasks, scores.task(), &eval::TaskData::task);
    MUSTER_TRY_STATUS(grade_stored_task(run.answers(task.task), task, row, {}, result, scores));
  }
  host::add_group_grades(evaluation.result);
  return {};
}

ScoredRun with_partial_scores(pb::JobRow row, host::JobEvaluation evaluation) {
  if (row.has_result()) row.mutable_partial()->Swap(row.mutable_result());
  row.clear_result();
  std::map<std::string, const pb::TaskResult*> scores;
  for (const pb::TaskResult& task : evaluation.result.tasks()) scores[task.task()] = &task;
  for (pb::TaskResult& task : *row.mutable_partial()->mutable_tasks()) {
    if (const auto found = scores.find(task.task()); found != scores.end())
      wire::merge_scores(*found->second, task);
    task.set_reported(true);
    if (row.state() != pb::JOB_STATE_DONE || !task.has_incomplete()) continue;
    row.set_state(pb::JOB_STATE_FAILED);
    row.set_reason(task.incomplete().cause() +
                   ". The job keeps its answers, and the same command scores them again");
  }
  *row.mutable_partial()->mutable_groups() = evaluation.result.groups();
  return {std::move(row), std::move(evaluation.items)};
}

}  // namespace

Status report_scores(PoolClient& pool, const std::string& job, uint32_t run,
                     host::ScoreReport report) {
  MUSTER_TRY(const pb::ItemsReply found, pool.items(job, run));
  const pb::JobRow& row = found.row();
  MUSTER_TRY(const auto tasks, read_job_tasks(pool, row, ""));
  MUSTER_TRY(auto evaluation,
             host::summarize_verdicts(tasks, std::move(report.scores), row.request().repeats()));
  MUSTER_TRY_STATUS(grade_reported_tasks(pool, row, tasks, evaluation));
  return send_evaluation(pool, row, evaluation, report.source, report.settings);
}

Result<ScoredRun> score_and_report(PoolClient& pool, const host::LmEvalSettings& lm_eval,
                                   const pb::JobRow& row) {
  MUSTER_TRY(auto evaluation, score_finished_tasks(pool, lm_eval, row));
  if (row.state() != pb::JOB_STATE_DONE || !wire::incomplete_entries(evaluation.result).empty())
    return with_partial_scores(row, std::move(evaluation));
  MUSTER_TRY_STATUS(
      send_evaluation(pool, row, evaluation, "lm-eval " + row.request().lm_eval().version(), {}));
  MUSTER_TRY(const pb::ItemsReply scored,
             through_outage(pool, [&] { return pool.items(row.job(), row.run()); }));
  return ScoredRun{.row = scored.row()};
}

}  // namespace muster::client
