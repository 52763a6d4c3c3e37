#pragma once

#include <CLI/CLI.hpp>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "base/result.h"
#include "cli/flags/lm_eval_flags.h"
#include "cli/flags/server_address.h"
#include "cli/local/local_pool.h"
#include "client/job_request.h"
#include "client/pool_client.h"
#include "client/weights_sharing.h"

// A command's own pool: with the flag --local, or on borrowed machines (cluster_run.h).
namespace muster::cli {

// Declares --local and --no_keep. Call it after the command's other flags, since it excludes some.
void add_local_flag(CLI::App& command);

// The options of a command that --local changes.
struct LocalRunTarget {
  ServerAddress& server;
  client::RunOptions& run;
  LmEvalFlags& lm_eval;  // Its --device goes to the worker.
  bool& share_weights;
  // `submit` starts before the nodes have connected, and calls prepare_local_job() for each job.
  bool prepares_each_job = false;
  size_t served_models = 0;  // Of `muster serve`. They take turns, and their runs have no scores.
  std::string resume_key{};  // Of `muster run`, as in RecordedCommand.
};

// Calls `submit`. If the parsed `command` has --local, a LocalPool runs meanwhile, and `target`
// is changed to ask it for one vote. Each run that ends is kept (kept_runs.h), unless --no_keep or
// MUSTER_NO_KEEP is set. The pool's state is deleted when all its runs are kept, or when `submit`
// succeeds and nothing is to be kept, unless it has an earlier command's job. Otherwise the next
// process with the same `resume_key`, or else with the same arguments, working directory and
// `input_digest`, resumes it.
//
// Without --local, the error for a missing server also suggests the flag.
Status submit_to_chosen_pool(const CLI::App& command, const LocalRunTarget& target,
                             const std::string& input_digest,
                             const std::function<Status()>& submit);

// The same as with --local, for a command without that flag.
Status submit_to_local_pool(const LocalRunTarget& target, const std::string& input_digest,
                            const std::function<Status()>& submit);

// The same for a served model, whose runs the command itself stores in own_store_file(). The pool
// has only a server, which reads them, unless a judge needs `has_nodes`.
Status submit_beside_local_pool(const LocalRunTarget& target, bool has_nodes,
                                const std::function<Status()>& submit);
// The store of kept runs, or with --no_keep one that is deleted with the command's own pool.
Path own_store_file();

// A pool whose worker process borrows other machines.
struct ClusterPool {
  LocalPool::Options options;
  size_t workers = 1;
  bool has_own_nodes = false;  // As in ClusterFlags.
  std::string device = "auto";
  std::function<std::string()> find_setup{};  // See run_setup.h.
};
// Like --local, but the pool's workers check each other.
Status submit_to_cluster_pool(ClusterPool pool, const LocalRunTarget& target,
                              const std::function<Status()>& submit);

// Inside `submit`: the flags with which a child process that has called add_local_flag() uses this
// process's own pool as its own. Empty if there is no such pool.
std::vector<std::string> flags_for_own_pool();

// Waits for the worker of this process's own pool, unless a kept run answers the request.
Status prepare_local_job(client::PoolClient& pool, const pb::JobRequest& request);
// Waits until that pool can check a request.
Status wait_for_local_coordinator();
// Lets that pool's worker load the command's first model while its prompts are built.
void preload_local_model(const pb::ModelPin& model);

// False if the runs that this process submits are deleted when it exits.
bool runs_are_kept();
// Whether this process's own pool has only one worker.
bool computes_alone();
// Whether that pool's workers are on nodes that share nothing with this machine.
bool borrows_nodes();
// Then, the folder for borrowed_nodes.h.
const Path& own_fleet_folder();
// How a job's weights reach its machines, if they do through the server. With `share_weights`, any
// model's do. Without it, those of a directory do if the user has named the machines.
std::optional<client::ShareOptions> share_options(bool share_weights, client::ShareOptions options,
                                                  const std::string& proxy);
// Whether this process submits to its own pool, whose jobs stop when it exits.
bool runs_locally();
// What this command does with a cached revision that the Hub cannot confirm. Only a person sees a
// warning, so a pipe or CI gets an error that names the cache. Empty for a shared pool.
std::string hub_outage_rule();
constexpr const char *kUseHubCache = "use_cache", *kNameHubCache = "name_cache";
// The kind of device that the workers of that pool have: "auto", "cpu" or "cuda".
const std::string& own_pool_device();
// Fails for a job that waits for a better machine, since none can join this process's own pool.
Status check_can_run_locally(const pb::JobRow& row);
constexpr const char* kNotCrossChecked =
    "computed on one machine; the result was not cross-checked";
constexpr const char* kLocalRunInterrupted = "interrupted; run the same command to resume";

}  // namespace muster::cli
