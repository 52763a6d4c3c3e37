#include "cli/local/local_run.h"

#include <fmt/chrono.h>

#include <algorithm>
#include <chrono>
#include <cstdio>
#include <cstdlib>
#include <ctime>
#include <filesystem>
#include <future>
#include <string_view>
#include <utility>
#include <vector>

#include "base/digest.h"
#include "base/engines.h"
#include "base/gpu/visible_cards.h"
#include "base/printable.h"
#include "cli/flags/key_values.h"
#include "cli/flags/model_args.h"
#include "cli/local/borrowed_nodes.h"
#include "cli/local/kept_runs.h"
#include "cli/local/local_run_folder.h"
#include "cli/local/run_setup.h"
#include "cli/output/invocation.h"
#include "cli/output/terminal.h"
#include "eval/bundle.h"
#include "wire/failure.h"
#include "wire/job_state.h"
#include "wire/results/grades.h"
#include "wire/route.h"
#include "wire/task_options.h"

namespace muster::cli {
namespace {

// No other machine can arrive, so a job that cannot continue fails at once.
constexpr double kLocalQuorumWaitSeconds = 0.1;

// A trusted answer needs no second vote, so a job does not wait for a node that is lost or pending.
constexpr double kTrustedQuorumWaitSeconds = 1;

constexpr const char* kDateFile = "date";
constexpr const char *kLocalKind = "local", *kOneWorkerKind = "cluster1", *kClusterKind = "cluster";

// The temporary pool that this process submits to.
struct OwnPool {
  std::string kind;              // One of the constants above. Empty: there is no such pool.
  std::string setup;             // For JobRequest.setup. Empty if nothing is kept.
  LocalPool* running = nullptr;  // Null if it belongs to the parent process.
  bool has_no_keep_flag = false;
  std::string device = "auto";
  uint64_t kv_cache_bytes = 0;  // 0: the engine's default.
  bool is_served = false;       // Another program's server computes the runs.
  Path temporary_store;
  Path fleet_folder;  // Empty unless it borrows nodes.
} own_pool;

bool has_no_keep_variable() {
  const char* value = std::getenv("MUSTER_NO_KEEP");
  return value != nullptr && *value != '\0' && std::string_view(value) != "0";
}

bool keeps_nothing() { return own_pool.has_no_keep_flag || has_no_keep_variable(); }

// Name the command, so that only one with the same jobs continues them. Release 7 knew only the key
// of the command's words.
std::vector<std::string> local_run_keys(const std::string& resume_key,
                                        const std::string& input_digest) {
  constexpr size_t kMaxCommandBytes = 4u << 20, kDigits = 16;
  std::error_code error;
  Hasher hasher;
  hasher.add_field(read_file("/proc/self/cmdline", kMaxCommandBytes).value_or(""));
  hasher.add_field(std::filesystem::current_path(error).string());
  hasher.add_field(input_digest);
  if (has_no_keep_variable()) hasher.add_field("no_keep");
  const std::string of_words = hasher.finish_sha256().hex().substr(0, kDigits);
  if (resume_key.empty()) return {of_words};
  const Digest of_runs = sha256(resume_key + (has_no_keep_variable() ? "no_keep" : ""));
  return {of_runs.hex().substr(0, kDigits), of_words};
}

// The day on which the folder's command first ran, as in 2025-01-31. Empty if that is today.
Result<std::string> earlier_start_date(const Path& folder) {
  const std::time_t now = std::time(nullptr);
  std::tm local{};
  ::localtime_r(&now, &local);
  const std::string today = fmt::format("{:%F}", local);
  const Path file = folder / kDateFile;
  if (const auto date = read_file(file, today.size())) return *date == today ? "" : *date;
  MUSTER_TRY_STATUS(write_file_atomically(file, today));
  return "";
}

void adapt_to_own_pool(const LocalRunTarget& target) {
  // The coordinator counts nodes in any job that has a setup, even if nothing is kept.
  target.run.options.set_setup(own_pool.setup.empty() && borrows_nodes() ? "nodes"
                                                                         : own_pool.setup);
  if (computes_alone()) target.run.redundancy = "1";
  if (borrows_nodes() && target.run.redundancy.empty()) target.run.redundancy = "trusted";
  if (borrows_nodes() && target.run.redundancy == "trusted" && target.run.quorum_wait_seconds == 0)
    target.run.quorum_wait_seconds = kTrustedQuorumWaitSeconds;
  if (own_pool.kind != kLocalKind) return;
  target.lm_eval.has_own_worker = true;
  target.run.quorum_wait_seconds = kLocalQuorumWaitSeconds;
  target.share_weights = false;  // The worker reads the same files and has the same HF_TOKEN.
}

// The worker starts before the command checks its arguments. That check reports a wrong value.
void bound_gpu_memory(std::vector<std::string> model_args, LocalPool::Options& options) {
  const auto given = take_key_value("gpu_memory_utilization", model_args);
  if (!given) return;
  const auto args = parse_model_args({given->word()}, /*has_own_worker=*/true);
  if (args && args->gpu_memory_utilization)
    options.worker_variables["MUSTER_GPU_MEMORY_UTILIZATION"] =
        Json(*args->gpu_memory_utilization).dump();
}

// Whether the store has everything that a repetition of the failed command could use.
bool has_nothing_to_resume(const LocalPool& pool, const Error& error) {
  if (error.code == Code::kInterrupted || !runs_are_kept()) return false;
  const auto access = pool.access();
  if (!access) return false;
  const auto status = client::PoolClient(*access).status();
  return status && status->jobs().empty() && status->left_out() == 0;
}

// Whether the folder must stay, because it has a recent job that this command did not submit. If
// so, this removes what the next command must not inherit: the template's date, and with --no_keep
// the ended runs.
bool keep_for_abandoned_jobs(const LocalPool& pool, const Path& folder) {
  const auto access = pool.access();
  if (!access) return false;
  client::PoolClient client(*access);
  const auto status = client.status();
  const auto is_recent = [](const pb::JobRow& job) {
    const std::chrono::milliseconds accepted(job.accepted_at_ms());
    return wire::route_of(job.request()).ends_by_itself() &&
           std::chrono::system_clock::now().time_since_epoch() - accepted < kKeepUnfinishedRuns;
  };
  if (!status || std::ranges::none_of(status->jobs(), is_recent)) return false;
  std::error_code ignored;
  std::filesystem::remove(folder / kDateFile, ignored);
  if (!keeps_nothing()) return true;
  const auto jobs = client.list_all();
  return jobs && std::ranges::all_of(jobs->rows(), [&](const pb::JobRow& job) {
           pb::ChangeJob removal;
           removal.set_job(job.job());
           removal.set_remove(true);
           return !wire::is_over(job.state()) || client.change_job(removal).has_value();
         });
}

void print_closing_notes(const LocalRunTarget& target) {
  std::fflush(stdout);
  if (computes_alone() && !invocation().hides_pool() && target.served_models == 0 &&
      !own_pool.is_served)
    std::fprintf(stderr, "muster: %s\n", kNotCrossChecked);
  if (!runs_are_kept() || !has_kept_runs()) return;
  if (!invocation().has_named_next_step)
    std::fprintf(stderr, "kept on this machine; 'muster view' shows the %s\n",
                 target.served_models > 0 ? "conversations" : "scores and answers");
  if (const std::string warning = large_store_warning(); !warning.empty())
    std::fprintf(stderr, "muster: %s\n", printable(warning, 4000).c_str());
}

Status submit_to_own_pool(LocalPool::Options options,
                          const std::function<std::string()>& find_setup,
                          const LocalRunTarget& target, const std::string& input_digest,
                          const std::function<Status()>& submit, bool has_own_nodes = false) {
  const std::string proxy = target.server.proxy;
  if (!proxy.empty()) options.node_flags = {"--proxy=" + proxy};
  if (!keeps_nothing()) {
    options.server_flags.push_back("--kept_runs=" + kept_runs_file().string());
    options.coordinator_flags.emplace_back("--cache_replies");
  }
  options.coordinator_flags.push_back("--hub_outage=" + hub_outage_rule());
  // vLLM then runs a model that is too noisy to vote with.
  if (computes_alone()) options.worker_variables["MUSTER_NO_CROSS_CHECK"] = "1";
  const bool is_cluster = options.is_cluster;
  // It starts Python to find the engines, which takes as long as the pool's start.
  const auto setup = std::async(std::launch::async, [&] {
                       return keeps_nothing() ? std::string() : find_setup();
                     }).share();
  // An interrupted run resumes only with its own setup. Release 3 recorded none.
  constexpr const char* kSetupFile = "setup";
  const auto has_this_setup = [&](const Path& candidate) {
    constexpr size_t kMaxSetupBytes = 256;
    const auto recorded = read_file(candidate / kSetupFile, kMaxSetupBytes);
    return !recorded || *recorded == setup.get();
  };
  MUSTER_TRY(const auto folder,
             LocalRunFolder::open(local_run_keys(target.resume_key, input_digest),
                                  is_cluster && !has_own_nodes ? LocalRunFolder::Place::kStateHome
                                                               : LocalRunFolder::Place::kAnywhere,
                                  has_this_setup));
  options.folder = folder.path();
  std::error_code ignored;
  const bool is_resumed = std::filesystem::exists(folder.path() / "server", ignored);
  MUSTER_TRY(const std::string date, earlier_start_date(folder.path()));
  if (!date.empty() && !target.resume_key.empty()) {
    setup.wait();  // Its thread reads the environment.
    // A chat template that prints the date would otherwise change every prompt.
    ::setenv("MUSTER_TEMPLATE_DATE", date.c_str(), 1);
  }
  if (own_pool.is_served && keeps_nothing()) {
    own_pool.temporary_store = folder.path() / "store" / "runs.db";
    options.server_flags.push_back("--kept_runs=" + own_pool.temporary_store.string());
  }
  MUSTER_TRY(auto pool, LocalPool::start(std::move(options)));
  own_pool.setup = setup.get();
  MUSTER_TRY_STATUS(write_file_atomically(folder.path() / kSetupFile, own_pool.setup));
  if (is_cluster || !target.prepares_each_job) MUSTER_TRY_STATUS(pool->wait_for_worker());
  if (has_own_nodes) {
    own_pool.fleet_folder = pool->worker_folder();
    const std::string engines = wait_for_nodes(own_pool.fleet_folder);
    if (!keeps_nothing()) own_pool.setup = setup_with_engines(own_pool.setup, engines);
  }
  adapt_to_own_pool(target);
  target.server = pool->address();
  target.server.proxy = proxy;
  own_pool.running = pool.get();
  Status done = submit();
  if (done) print_closing_notes(target);
  // A served model's runs never enter the pool.
  const bool has_only_copy = done && !keeps_nothing() && !runs_are_kept() && !own_pool.is_served;
  if (has_only_copy) {
    std::fprintf(stderr,
                 "muster: the run stays in %s for 7 days; to keep it, remove the cause and repeat "
                 "the command\n",
                 printable(folder.path().string(), 4000).c_str());
  }
  const bool is_finished =
      done ? !has_only_copy && !(is_resumed && keep_for_abandoned_jobs(*pool, folder.path()))
           : has_nothing_to_resume(*pool, done.error());
  own_pool.running = nullptr;
  pool.reset();
  if (is_finished) folder.remove();
  return done;
}

// A server without a worker also attaches to a run whose scores it would otherwise correct.
bool is_answered_by_kept_run(client::PoolClient& pool, const pb::JobRequest& request) {
  // The check would start lm-eval a second time, which takes longer than the worker's start.
  if (request.force() || wire::route_of(request).needs_lm_eval() || !runs_are_kept() ||
      !has_kept_runs())
    return false;
  pb::Submit check;
  *check.mutable_request() = request;
  check.set_check_only(true);
  const auto reply = pool.submit(std::move(check));
  if (!reply || !reply->attached() || reply->state() != pb::JOB_STATE_DONE) return false;
  const auto run = pool.items(reply->job(), reply->run());
  return run && std::ranges::none_of(run->row().result().tasks(), wire::has_outdated_metrics);
}

}  // namespace

void add_local_flag(CLI::App& command) {
  auto* local = command.add_flag("--local")
                    ->description(
                        "Compute on this machine, without a pool. The result is not cross-checked. "
                        "--device selects auto, cpu, cuda or cuda:N")
                    ->disable_flag_override()
                    ->group("Job");
  for (const char* name : {"--ip", "--port", "--token_file", "--insecure", "--detach"}) {
    if (CLI::Option* other = command.get_option_no_throw(name)) local->excludes(other);
  }
  command
      .add_flag_callback(
          "--no_keep", [] { own_pool.has_no_keep_flag = true; },
          "With --local, --ssh, --ray or --slurm, do not keep the run, and reuse no kept run "
          "(default: "
          "MUSTER_NO_KEEP)")
      ->disable_flag_override()
      ->group("Job");
  command
      .add_option("--kv_cache", own_pool.kv_cache_bytes,
                  "With --local, bound the KV cache, such as 2GB (default: half of the memory that "
                  "the model leaves)")
      ->transform(CLI::AsSizeValue(true).description(""))
      ->check(CLI::Range(uint64_t{1'000'000}, uint64_t{1} << 60).description(""))
      ->type_name("SIZE")
      ->needs(local)
      ->group("Job");
  command
      .add_option_function<std::string>("--own_pool",
                                        [](const std::string& text) {
                                          const size_t colon = text.find(':');
                                          own_pool.kind = text.substr(0, colon);
                                          own_pool.setup = text.substr(colon + 1);
                                        })
      ->excludes(local)
      ->group("");
  command.add_option("--own_pool_device", own_pool.device)->group("");
  command.add_option("--own_pool_fleet", own_pool.fleet_folder)->group("");
}

Status submit_to_local_pool(const LocalRunTarget& target, const std::string& input_digest,
                            const std::function<Status()>& submit) {
  const auto given = target.lm_eval.others.extract("--device");
  MUSTER_TRY(const DeviceChoice device, parse_device(given.empty() ? "auto" : given.mapped()));
  LocalPool::Options options{.worker_flags = {"--device=" + device.kind, "--of_local_run"},
                             .variables = {{"MUSTER_PRIORITY", "normal"}}};
  options.variables.insert(device.variables.begin(), device.variables.end());
  bound_gpu_memory(target.lm_eval.model_args, options);
  if (!shows_summary()) options.worker_flags.emplace_back("--names_cpu");
  if (target.served_models > 1)
    options.worker_flags.push_back("--max_models=" + std::to_string(target.served_models));
  if (own_pool.kv_cache_bytes > 0)
    options.worker_flags.push_back("--kv_cache=" + std::to_string(own_pool.kv_cache_bytes));
  own_pool.kind = kLocalKind;
  own_pool.device = device.kind;
  const auto find_setup = [&] { return local_setup(device); };
  return submit_to_own_pool(std::move(options), find_setup, target, input_digest, submit);
}

Status submit_beside_local_pool(const LocalRunTarget& target, bool has_nodes,
                                const std::function<Status()>& submit) {
  own_pool.is_served = true;
  if (has_nodes) return submit_to_local_pool(target, "", submit);
  own_pool.kind = kLocalKind;
  return submit_to_own_pool(
      {.server_flags = {"--only_kept_runs"}, .has_nodes = false},
      [] { return std::string("served"); }, target, "", submit);
}

Path own_store_file() {
  return own_pool.temporary_store.empty() ? kept_runs_file() : own_pool.temporary_store;
}

Status submit_to_chosen_pool(const CLI::App& command, const LocalRunTarget& target,
                             const std::string& input_digest,
                             const std::function<Status()>& submit) {
  if (command.count("--own_pool") > 0) {
    adapt_to_own_pool(target);
    return submit();
  }
  if (command.count("--local") == 0) {
    if (own_pool.has_no_keep_flag) {
      return fail(Code::kInvalidArgument,
                  "--no_keep requires --local, --ssh, --ray or --slurm; a pool keeps a run until "
                  "'muster rm'");
    }
    Status done = submit();
    if (!done && done.error().cause == Cause::kNoServer) {
      done.error().message.insert(
          0, "no pool was found; add --local to compute on this machine. Cause: ");
    }
    return done;
  }
  if (command.count("--redundancy") > 0 && target.run.redundancy != "1") {
    return fail(Code::kInvalidArgument,
                "--local computes each item once; remove --redundancy, or use a pool");
  }
  return submit_to_local_pool(target, input_digest, submit);
}

Status submit_to_cluster_pool(ClusterPool pool, const LocalRunTarget& target,
                              const std::function<Status()>& submit) {
  own_pool.kind = pool.workers == 1 ? kOneWorkerKind : kClusterKind;
  own_pool.device = pool.device;
  return submit_to_own_pool(std::move(pool.options), pool.find_setup, target, "", submit,
                            pool.has_own_nodes);
}

std::vector<std::string> flags_for_own_pool() {
  if (own_pool.running == nullptr) return {};
  const ServerAddress server = own_pool.running->address();
  std::vector<std::string> flags = {"--ip=" + server.ip, "--port=" + std::to_string(server.port),
                                    "--token_file=" + server.token_file,
                                    "--own_pool=" + own_pool.kind + ":" + own_pool.setup,
                                    "--own_pool_device=" + own_pool.device};
  if (borrows_nodes()) flags.push_back("--own_pool_fleet=" + own_pool.fleet_folder.string());
  return flags;
}

Status prepare_local_job(client::PoolClient& pool, const pb::JobRequest& request) {
  if (own_pool.running == nullptr) return {};
  MUSTER_TRY_STATUS(own_pool.running->wait_for_coordinator());
  if (!own_pool.running->is_worker_connected() && is_answered_by_kept_run(pool, request)) return {};
  return own_pool.running->wait_for_worker();
}

Status wait_for_local_coordinator() {
  return own_pool.running == nullptr ? Status() : own_pool.running->wait_for_coordinator();
}

void preload_local_model(const pb::ModelPin& model) {
  if (own_pool.running != nullptr) own_pool.running->preload(model);
}

bool runs_are_kept() {
  if (!runs_locally()) return true;
  if (own_pool.setup.empty()) return false;
  std::error_code error;
  return own_pool.running == nullptr ||
         !std::filesystem::exists(own_pool.running->server_folder() / kNotKeptMarker, error);
}

bool computes_alone() { return own_pool.kind == kLocalKind || own_pool.kind == kOneWorkerKind; }

bool borrows_nodes() { return !own_pool.fleet_folder.empty(); }

const Path& own_fleet_folder() { return own_pool.fleet_folder; }

std::optional<client::ShareOptions> share_options(bool share_weights, client::ShareOptions options,
                                                  const std::string& proxy) {
  if (!share_weights && !borrows_nodes()) return std::nullopt;
  options.proxy = proxy;
  options.only_directories = !share_weights;
  options.has_lenders = !borrows_nodes();
  if (borrows_nodes())
    options.check = [](const pb::ModelPin& model) {
      return check_nodes_can_run(own_pool.fleet_folder, model);
    };
  return options;
}

bool runs_locally() { return !own_pool.kind.empty(); }

std::string hub_outage_rule() {
  if (!runs_locally()) return "";
  return is_interactive() && ::isatty(STDERR_FILENO) == 1 ? kUseHubCache : kNameHubCache;
}

const std::string& own_pool_device() { return own_pool.device; }

Status check_can_run_locally(const pb::JobRow& row) {
  if (runs_locally() && wire::needs_bundle(row.request())) MUSTER_TRY_STATUS(eval::check_bundle());
  if (borrows_nodes() && !row.model().commit().empty() && !wire::is_over(row.state()))
    return check_nodes_can_run(own_pool.fleet_folder, row.model());
  if (!runs_locally() || wire::waiting_cause(row) != Cause::kNoSuitableMachine) return {};
  const std::string conflict = transformers_engine_conflict();
  if (conflict.empty()) return fail(Code::kUnsupported, row.reason());
  return fail(Code::kUnsupported,
              row.reason() + ". The transformers engine is present, but " + conflict);
}

}  // namespace muster::cli
