#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "base/result.h"
#include "client/pool_client.h"
#include "wire/pb.h"

// Finds jobs by the names that the user has given them (wire/runs/run_name.h).
namespace muster::cli {

// The name of each job of a command, in the order of models and then parts. One job gets `name`
// itself, and several get NAME/checkpoint-10 and the like. All are empty if `name` is.
std::vector<std::string> sweep_run_names(const std::string& name,
                                         const std::vector<std::string>& models, size_t parts);

// The runs with this name, or else those in this group, the earliest first. Of runs with equal
// names it takes the latest. Empty: the text names none, and may be an id or a model.
Result<std::vector<pb::JobRow>> find_named_jobs(client::PoolClient& pool, const std::string& text);

// Replaces each name by its runs, as JOB.RUN. Other texts stay, for the server to judge.
Result<std::vector<std::string>> resolve_jobs(client::PoolClient& pool,
                                              const std::vector<std::string>& texts);
// The same where only one job makes sense. kInvalidArgument lists the jobs of a group.
Result<std::string> resolve_job(client::PoolClient& pool, const std::string& text);

// `job` is a whole id.
Result<pb::JobRow> find_latest_run(client::PoolClient& pool, const std::string& job);
// For commands that reach only a job's latest run. kFailed: a later run exists.
Status check_is_latest_run(client::PoolClient& pool, const std::string& job, uint32_t run);

// Every run that carries this name or is in this group, the earliest first, or the latest run of
// the job with this id or prefix. There is at least one, and each name belongs to one job.
//
// kNotFound: there is none. kInvalidArgument: the text is ambiguous, and the message lists the
// candidates. kUnsupported: the server is too old.
Result<std::vector<pb::JobRow>> find_jobs_to_change(client::PoolClient& pool,
                                                    const std::string& text);

// "job 3fa9c2d18ca2d714 (first)", safe for a terminal.
std::string job_with_name(const pb::JobRow& row);

}  // namespace muster::cli
