#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "base/result.h"
#include "cli/runs/run_store.h"
#include "client/pool_client.h"
#include "muster/v1/pages.pb.h"
#include "wire/pb.h"

// Finds jobs by the names that the user has given them (wire/runs/experiment.h).
namespace muster::cli {

struct NamedRuns {
  std::vector<pb::ExperimentEntry> entries;  // As from wire::resolve_name(). The baseline is first.
  // Their runs that exist, each once, in the order in which their command has submitted them. A
  // row's own name is the one that it has here.
  std::vector<pb::JobRow> rows;
};

// What a name means. A training's name is its last checkpoint, unless `as_training` asks for all.
// Empty: the text names nothing, and may be an id or a model. kNotFound: all its runs are missing.
Result<NamedRuns> find_named_runs(RunStore& store, const std::string& text,
                                  bool as_training = false);

// The same for all entries of an experiment.
Result<NamedRuns> runs_of_experiment(RunStore& store, const pb::Experiment& experiment);

// The same for one of its entries.
Result<NamedRuns> runs_of_entry(RunStore& store, const pb::ExperimentEntry& entry);

// The rows of a name, with a warning for each run that is missing.
Result<std::vector<pb::JobRow>> find_named_jobs(client::PoolClient& pool, const std::string& text);

// "'pa' lacks one of its jobs: pa/part-1 was removed", or empty if it lacks none.
std::string missing_runs_note(const std::string& text, const NamedRuns& runs);

// Makes `name` the row's own name, unless it is empty.
void show_under_name(const std::string& name, pb::JobRow& row);

// kInvalidArgument, with a list of the jobs that `text` fits.
Error ambiguous_jobs(const std::string& text, std::vector<pb::JobRow> rows);

// `job` is a whole id.
Result<pb::JobRow> find_latest_run(client::PoolClient& pool, const std::string& job);
// For commands that reach only a job's latest run. kFailed: a later run exists.
Status check_is_latest_run(client::PoolClient& pool, const std::string& job, uint32_t run);

// Every run that carries this name or is in this group, the earliest first, or the latest run of
// the job with this id or prefix. There is at least one, and each name belongs to one job. A run
// carries only the name that it was last given, whatever experiments it is in.
//
// kNotFound: there is none. kInvalidArgument: the text is ambiguous, and the message lists the
// candidates.
Result<std::vector<pb::JobRow>> find_jobs_to_change(client::PoolClient& pool,
                                                    const std::string& text);

// "job 3fa9c2d18ca2d714 (first)", safe for a terminal.
std::string job_with_name(const pb::JobRow& row);

}  // namespace muster::cli
