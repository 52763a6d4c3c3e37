#include "cli/jobs/job_output.h"

#include <algorithm>
#include <cstdio>
#include <utility>

#include "base/cause.h"
#include "cli/jobs/grouped_scores.h"
#include "cli/jobs/joined_runs.h"
#include "cli/local/local_run.h"
#include "cli/output/job_list.h"
#include "cli/output/local_wait.h"
#include "cli/output/result_files.h"
#include "cli/output/results.h"
#include "client/ended_run.h"
#include "client/job_pages.h"
#include "results/samples_file.h"
#include "wire/job_state.h"
#include "wire/results/job_phase.h"
#include "wire/results/job_progress.h"
#include "wire/results/metric_traits.h"
#include "wire/results/unchecked_scores.h"
#include "wire/runs/unfinished_run.h"

namespace muster::cli {
namespace {

constexpr size_t kMaxNamedSampleFiles = 256;

// Writes a file for each task with stored items, and adds the hashes of the complete ones.
Status write_run_samples(client::PoolClient& pool, const pb::JobRow& row,
                         const std::vector<pb::ItemScores>& item_scores, const ResultFiles& files,
                         Json& hashes, ProgressView& view) {
  MUSTER_TRY(const auto run, client::EndedRun::open(pool, row));
  const bool is_done = row.state() == pb::JOB_STATE_DONE;
  const bool names_files = run.tasks().size() <= kMaxNamedSampleFiles;
  size_t gated = 0;
  Path path;
  for (const pb::TaskResult& result : run.tasks()) {
    auto read = client::read_run_task(pool, row, result);
    if (!read && read.error().cause == Cause::kGatedData) {
      if (gated++ == 0)
        view.say("muster: gated tasks get no samples file: " + read.error().message);
      continue;
    }
    MUSTER_TRY(const eval::TaskData task, std::move(read));
    const auto scores = std::ranges::find(item_scores, task.task, &pb::ItemScores::task);
    auto source = results::SampleLines::of_task(
        task, run.answers(task.task, scores == item_scores.end() ? nullptr : &*scores), result);
    if (!is_done) source.repeats = row.request().repeats();
    results::SampleLines lines(std::move(source));
    MUSTER_TRY(path, files.write_samples(task.task, lines));
    if (names_files) view.say("samples written to " + path.string());
    if (is_done || !result.metrics().empty()) hashes[task.task] = lines.task_hash();
  }
  if (!names_files && !path.empty()) {
    view.say("samples of " + std::to_string(run.tasks().size() - gated) + " tasks written to " +
             path.parent_path().string());
  }
  return {};
}

Json unchecked_scores_json(const pb::JobRow& row) {
  Json scores = Json::array();
  for (const pb::TaskResult& task : wire::provisional_scores(row)) {
    for (const pb::Metric& metric : task.metrics()) {
      const wire::MetricName name = wire::split_metric_name(metric.name());
      scores.push_back({{"task", task.task()},
                        {"metric", name.metric},
                        {"filter", name.filter},
                        {"value", metric.value()}});
    }
  }
  return scores;
}

}  // namespace

// The results are written before the samples, which can fail, and again with their hashes.
Result<Path> write_job_files(client::PoolClient& pool, const std::vector<pb::JobRow>& runs,
                             const std::vector<pb::ItemScores>& item_scores, const Json& grouped,
                             const results::TypedNames& names, const JobOutput& output,
                             ProgressView& view) {
  const bool is_scored = has_scores(runs);
  const bool has_samples =
      output.log_samples && (is_scored || std::ranges::any_of(runs, [](const pb::JobRow& run) {
                               return run.total_items() > 0;
                             }));
  if (!is_scored && !has_samples) return Path();
  Json json = is_scored ? joined_results(pool, runs, names) : Json();
  if (!grouped.is_null()) json["muster"]["group_by"] = grouped;
  MUSTER_TRY(const auto files,
             ResultFiles::begin(expanded(output.output_path), names.result_name()));
  if (const std::string note =
          link_hidden_folder(expanded(output.output_path), names.result_name());
      !note.empty())
    pool.on_news(note);
  Path results;
  if (is_scored) {
    MUSTER_TRY(results, files.write_results(json));
    const bool is_partial = json["muster"].contains("partial");
    view.say((is_partial ? "partial results written to " : "results written to ") +
             results.string());
  }
  if (!has_samples) return results;
  for (const pb::JobRow& row : runs)
    MUSTER_TRY_STATUS(write_run_samples(pool, row, item_scores, files, json["task_hashes"], view));
  if (!is_scored) return results;
  return files.write_results(json);
}

std::string acceptance_text(const pb::SubmitReply& reply) {
  const char* finished =
      runs_locally() ? "has already finished, so its run is reused; use --force to run it again"
                     : "has already finished; use --force to run it again";
  // A local pool ends with its command, so a job that it already has was interrupted.
  const char* running =
      runs_locally() ? "resumes where it was interrupted" : "is already running; attached to it";
  if (reply.attached() && reply.state() == pb::JOB_STATE_DONE)
    return "job " + reply.job() + " " + finished;
  const std::string& page = reply.own_page().empty() ? reply.page() : reply.own_page();
  return "job " + reply.job() + " " + (reply.attached() ? running : "accepted") +
         (page.empty() ? "" : ": " + page);
}

Error job_failure(const pb::JobRow& row) {
  if (row.state() == pb::JOB_STATE_CANCELLED && !wire::is_snapshot(row) && !has_own_reason(row))
    return {Code::kFailed, "job " + row.job() + " cancelled"};
  return {wire::is_running_snapshot(row) ? Code::kTryLater : Code::kFailed,
          "job " + row.job() + " " + std::string(wire::state_word(row)) + ": " + row.reason()};
}

Json accepted_line(const pb::SubmitReply& reply) {
  Json line{{"type", "accepted"},
            {"job", reply.job()},
            {"run", reply.run()},
            {"attached", reply.attached()}};
  if (!reply.page().empty()) line["page"] = reply.page();
  return line;
}

Json progress_line(const pb::JobRow& row) {
  const wire::Progress progress = wire::progress_of(row);
  Json line{{"type", "progress"},
            {"settled", row.settled_items()},
            {"total", row.total_items()},
            {"machines", row.activity().machines()},
            {"phase", wire::phase_name(row)},
            {"tokens_per_second", row.activity().tokens_per_second()},
            {"running_texts", row.activity().running_texts()},
            {"max_texts", row.activity().max_texts()},
            {"limit", row.activity().limit()},
            {"reason", row.reason()},
            {"answered", progress.answered},
            {"items_per_second", progress.items_per_second},
            {"seconds_left", progress.seconds_left ? Json(*progress.seconds_left) : Json()}};
  if (row.has_unchecked()) line["unchecked_scores"] = unchecked_scores_json(row);
  if (computes_alone()) line["local_reason"] = local_wait_words(row);
  if (row.has_queue()) line["queue"] = queue_json(row);
  return line;
}

Json done_line(const pb::JobRow& row) {
  return {{"type", "done"}, {"state", wire::state_word(row)}, {"reason", row.reason()}};
}

Json results_fields(client::PoolClient& pool, const std::vector<pb::JobRow>& runs,
                    const results::TypedNames& names, const Json& grouped,
                    const std::string& example) {
  const pb::JobRow joined = joined_run(runs);
  std::vector<std::string> notes = table_notes(joined);
  if (!example.empty()) notes.push_back(example);
  Json json = joined_results(pool, runs, names);
  if (!grouped.is_null()) json["muster"]["group_by"] = grouped;
  return {{"results", std::move(json)},
          {"table", results_table(joined) + (example.empty() ? "" : example + "\n") +
                        grouped_scores_text(grouped)},
          {"notes", notes}};
}

void print_json_line(const Json& line) {
  std::printf("%s\n", line.dump(-1, ' ', true).c_str());
  std::fflush(stdout);
}

}  // namespace muster::cli
