#pragma once

#include <string>

#include "base/result.h"
#include "client/pool_client.h"
#include "results/results_file.h"

namespace muster::cli {

// How `muster run` reports a job.
struct JobOutput {
  bool json = false;        // JSON lines on stdout instead of the table.
  std::string output_path;  // Empty: no files.
  bool log_samples = false;
  results::TypedNames names;  // Of this invocation, even if it attaches to an existing job.
};

// Makes SIGINT and SIGTERM detach from the job that submit_and_follow() is following, and exit with
// code 130 at any other time. Call it before gRPC starts threads, which would take the signal.
void watch_for_interrupt();

// Submits the request, shows its progress on stderr until the job ends, and then prints and writes
// the results. It outlasts restarts of the server and the coordinator. kFailed: the job failed or
// was cancelled. kInterrupted: the user detached, and the job keeps running.
Status submit_and_follow(client::PoolClient& pool, const pb::JobRequest& request,
                         const JobOutput& output);

// The same without the results: it returns the row of the finished job instead.
Result<pb::JobRow> submit_and_wait(client::PoolClient& pool, const pb::JobRequest& request,
                                   bool json);

}  // namespace muster::cli
