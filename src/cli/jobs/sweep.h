#pragma once

#include <functional>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <vector>

#include "base/file.h"
#include "base/result.h"
#include "cli/experiments/experiment_recorder.h"
#include "cli/jobs/interrupt.h"
#include "cli/jobs/job_output.h"
#include "cli/output/early_scores.h"
#include "cli/output/progress.h"
#include "client/pool_client.h"
#include "results/ranking/ranking.h"
#include "results/results_file.h"
#include "results/task_columns.h"
#include "wire/pb.h"

namespace muster::cli {

// One job of a sweep. The jobs of one model are adjacent, and are reported together. Each variant
// of a model counts as a model of its own.
struct SweepJob {
  std::string model;  // As it is shown.
  size_t part = 0;    // Its position among the jobs of its model.
  size_t plan = 0;    // Its position among the plans of `muster run`.
  Json variant{};     // As in RunPlan, like `prompt`.
  std::string prompt{};
  std::string run_name{};  // It is submitted under this name, unless that is empty.
  results::TypedNames names;
  pb::JobRow row;              // Empty until the pool has accepted the job.
  std::optional<Error> error;  // Why it has no results, or why its files are missing.
  Path results_file;
  std::string page;      // As in pb::SubmitReply.
  bool has_run = false;  // It was seen running, so its items count as progress.
  EarlyScores early_scores;
  std::vector<pb::ItemScores> item_scores;  // As in client::ScoredRun.
  std::string example;                      // See quoted_disagreement().
  results::TaskColumns columns{};           // Those of --group_by, in a model's first job.
  // If set, it submits another job in this one's place when this one fails before it has items.
  std::function<Status()> submit_fallback{};
  // If set, it does the same when this one shows that the model thinks, and gets the end marker.
  std::function<Status(const std::string&)> submit_for_thinking{};
  Json found_variant{};  // Without `variant`: how it differs from the other jobs. Only for labels.
  std::string own_page{};     // As in pb::SubmitReply.
  bool was_finished = false;  // The pool already had its result.
  bool has_read_notes = false;
  size_t typed_place = 0;      // Of its model, as in ModelList::typed.
  bool lacks_columns = false;  // --group_by applies only to other jobs of `muster results`.

  [[nodiscard]] Json grouped() const { return results::task_columns_json(columns); }

  [[nodiscard]] const Json& shown_variant() const {
    return variant.is_null() ? found_variant : variant;
  }
  [[nodiscard]] std::string label() const {
    return results::label_with_variant(model, shown_variant());
  }
  [[nodiscard]] bool is_running() const { return !error && row.state() == pb::JOB_STATE_RUNNING; }
  [[nodiscard]] bool is_unsubmitted() const { return !error && row.job().empty(); }
};

// The indices of the jobs, beginning with those of the baseline.
std::vector<size_t> typed_order(std::span<const SweepJob> jobs);

// The job's latest run, with its progress. `job` is a whole id. With `keep_watching`, it returns
// the first update for which that is false.
Result<pb::JobRow> current_row(
    client::PoolClient& pool, const std::string& job,
    const std::function<bool(const pb::JobUpdate&)>& keep_watching = nullptr);

// Follows the jobs of a command with one progress display, through restarts of the server and the
// coordinator. It scores each model's jobs and writes their files as soon as they have finished.
// One model's failure does not affect the others, and what a failed job has finished is reported
// too.
//
// A single job is a sweep of one. It is streamed instead of polled, its lines do not name the
// model, and its error is the command's.
//
// Ctrl-C makes poll() and pause() return kInterrupted, and the jobs keep running. Before a single
// job is submitted and after it has ended, Ctrl-C ends the program. With several jobs,
// `pool.on_news` prints each message only once.
class Sweep {
 public:
  // `pool` must outlive the sweep. `jobs` is not empty.
  Sweep(client::PoolClient& pool, JobOutput output, std::vector<SweepJob> jobs);
  ~Sweep();
  Sweep(const Sweep&) = delete;
  Sweep& operator=(const Sweep&) = delete;

  [[nodiscard]] std::vector<SweepJob>& jobs() { return jobs_; }
  [[nodiscard]] size_t running() const;
  [[nodiscard]] bool is_single() const { return jobs_.size() == 1; }

  // Makes the jobs an experiment. Call it before the first is submitted.
  void record_as(const RecordedCommand& command, const std::string& name);
  // Empty if the jobs are no stored experiment.
  [[nodiscard]] std::string experiment_id() const { return recorder_ ? recorder_->id() : ""; }
  // Adds a stored run to the experiment. submit() calls it.
  void record(const SweepJob& job, const std::string& id, uint32_t run);

  // Submits one of jobs(). A refusal is not recorded, so the caller may try again.
  Status submit(SweepJob& job, const pb::JobRequest& request);
  // For a job that this command computes itself. poll() fetches its row once that is stored.
  void on_accepted(SweepJob& job, const pb::SubmitReply& reply);
  void on_progress(SweepJob& job, pb::JobRow row);
  void say(const std::string& text) { view_.say(text); }
  // Call it before a step that may print by itself.
  void clear_progress() { view_.clear(); }
  // Each of these records what became of one of jobs(), and reports it.
  void on_row(SweepJob& job, pb::JobRow row);
  void on_error(SweepJob& job, const Error& error);

  // Asks the server about every running job, or streams a single job until it ends. An unreachable
  // server is not an error.
  Status poll();
  // Sleeps until the next poll is due.
  Status pause();
  // Polls until no job is running.
  Status wait();

  // Writes and prints the summary, or the usual table if the jobs are those of one model. Only then
  // does one model get its `done` lines. The result is exit_status().
  Status conclude();
  // Success if no job has an error. If the errors differ, or some jobs fail and others succeed, it
  // is kFailed. Otherwise it has the errors' code; so has kTryLater or kDisk beside successes.
  [[nodiscard]] Status exit_status() const;

 private:
  [[nodiscard]] bool is_one_model() const;
  std::span<SweepJob> jobs_of_model(const SweepJob& job);
  void print_model_results();
  void print_model_lines();
  Status print_summary();
  void name_next_steps();
  Result<pb::JobRow> stream(SweepJob& job);
  void show_template_notes(SweepJob& job);
  void show_early_scores(SweepJob& job);
  bool fall_back(SweepJob& job);
  void finish(SweepJob& job);
  Status score_locally(SweepJob& job);
  Status grade_locally(SweepJob& job);
  Status write_model_files(const SweepJob& job);
  Status detach();
  void show_progress();
  void print_event(const SweepJob& job, Json line) const;
  [[nodiscard]] std::string detach_message() const;

  client::PoolClient& pool_;
  const JobOutput output_;
  std::vector<SweepJob> jobs_;
  std::optional<ExperimentRecorder> recorder_;
  std::optional<InterruptScope> interrupt_;
  ProgressView view_;
  std::function<void(const std::string&)> earlier_on_news_;
  std::set<std::string> news_;
  bool is_offline_ = false;
};

}  // namespace muster::cli
