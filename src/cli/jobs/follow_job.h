#pragma once

#include <optional>
#include <string>
#include <vector>

#include "base/file.h"
#include "base/json.h"
#include "base/result.h"
#include "cli/output/progress.h"
#include "client/local_tasks.h"
#include "client/pool_client.h"
#include "results/results_file.h"

namespace muster::cli {

// How `muster run` reports a job.
struct JobOutput {
  bool json = false;        // JSON lines on stdout instead of the table.
  std::string output_path;  // Empty: no files.
  bool log_samples = false;
  results::TypedNames names;       // Of this invocation, even if it attaches to an existing job.
  bool detaches_silently = false;  // The calling program tells its user.
  std::optional<client::LocalLmEval> scorer;  // For the jobs whose tasks this command has built.
};

// Makes SIGINT and SIGTERM detach from the job that submit_and_follow() is following, and exit with
// code 130 at any other time. Call it before gRPC starts threads, which would take the signal.
void watch_for_interrupt();

// While one exists, the signals of watch_for_interrupt() interrupt `pool` and leave the program 3
// seconds to end by itself. Only one may exist at a time.
class InterruptScope {
 public:
  explicit InterruptScope(client::PoolClient& pool);
  ~InterruptScope();
  InterruptScope(const InterruptScope&) = delete;
  InterruptScope& operator=(const InterruptScope&) = delete;

  [[nodiscard]] static bool is_interrupted();
  // What is printed if the program has not ended by then, for example during an upload.
  static void set_last_words(const std::string& text);
};

// Submits the request, shows its progress on stderr until the job ends, and then prints and writes
// the results. It outlasts restarts of the server and the coordinator. kFailed: the job failed or
// was cancelled. kInterrupted: the user detached, and the job keeps running.
Status submit_and_follow(client::PoolClient& pool, const pb::JobRequest& request,
                         const JobOutput& output);

// The same without the results: it returns the row of the finished job instead.
Result<pb::JobRow> submit_and_wait(client::PoolClient& pool, const pb::JobRequest& request,
                                   bool json);

// Like submit_and_follow() for a run that exists. It does not wait if `row` has ended.
Status follow_and_report(client::PoolClient& pool, const pb::JobRow& row, const JobOutput& output);

// The job's latest run, with its progress. `job` is a whole id.
Result<pb::JobRow> current_row(client::PoolClient& pool, const std::string& job);

// Writes the files that `output` asks for, and returns the path of the results file.
Result<Path> write_job_files(client::PoolClient& pool, const std::vector<pb::JobRow>& runs,
                             const JobOutput& output, ProgressView& view);

// "job 3fa9c2d1... accepted", or that it was there already.
std::string acceptance_text(const pb::SubmitReply& reply);
// The error for a run that failed or was cancelled.
Error job_failure(const pb::JobRow& row);

// The lines of --json.
Json accepted_line(const pb::SubmitReply& reply);
Json progress_line(const pb::JobRow& row);
Json results_line(client::PoolClient& pool, const std::vector<pb::JobRow>& runs,
                  const results::TypedNames& names);
void print_json_line(const Json& line);

}  // namespace muster::cli
