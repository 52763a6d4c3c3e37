#pragma once

#include <optional>
#include <string>
#include <vector>

#include "base/file.h"
#include "base/json.h"
#include "base/result.h"
#include "cli/jobs/chosen_scorer.h"
#include "cli/output/progress.h"
#include "cli/runs/model_jobs.h"
#include "client/local_tasks.h"
#include "client/pool_client.h"
#include "results/ranking/paper_table.h"
#include "results/results_file.h"
#include "wire/results/gradings.h"
#include "wire/results/leading_metric.h"

namespace muster::cli {

// How a command reports its jobs.
struct JobOutput {
  bool json = false;        // JSON lines on stdout instead of the table.
  std::string output_path;  // Empty: no files.
  bool log_samples = false;
  std::optional<results::TableFormat> table{};  // A table for a paper replaces the usual ones.
  std::vector<std::string> group_by{};
  wire::Lead lead = wire::Lead::kScorer;
  bool prints_ids = false;         // For --detach: the ids go to stdout, and no job is followed.
  bool detaches_silently = false;  // The calling program tells its user.
  bool is_local = false;           // Other commands find the jobs with --local.
  std::optional<client::LocalLmEval> scorer;  // For the jobs whose tasks this command has built.
  // Unless it is automatic, this machine applies it to each finished job.
  ChosenScorer answer_scorer;
  bool grading_leads = false;
  std::string kept_grading =
      wire::kDefaultGrading;  // Otherwise this one is shown. Empty: the leading one.
  // `muster results` reports each job apart, except in the summary. Empty: SweepJob::part decides.
  std::vector<ModelJobs> models{};
};

// Writes the files that `output` asks for, and returns the path of the results file. A run that is
// not done has one only if a task was scored; otherwise the path is empty. `item_scores` are those
// that this machine computed and the pool does not store. `grouped` is from task_columns_json().
Result<Path> write_job_files(client::PoolClient& pool, const std::vector<pb::JobRow>& runs,
                             const std::vector<pb::ItemScores>& item_scores, const Json& grouped,
                             const results::TypedNames& names, const JobOutput& output,
                             ProgressView& view);

// "job 3fa9c2d1... accepted", or that it was there already.
std::string acceptance_text(const pb::SubmitReply& reply);
// The error for a run that failed or was cancelled.
Error job_failure(const pb::JobRow& row);

// The lines of --json.
Json accepted_line(const pb::SubmitReply& reply);
Json progress_line(const pb::JobRow& row);
Json done_line(const pb::JobRow& row);
// The keys `results`, `table` and `notes`. `example` is a further line for the last two, or empty.
Json results_fields(client::PoolClient& pool, const std::vector<pb::JobRow>& runs,
                    const results::TypedNames& names, const Json& grouped,
                    const std::string& example = "");
void print_json_line(const Json& line);

}  // namespace muster::cli
