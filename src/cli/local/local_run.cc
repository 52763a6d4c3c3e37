#include "cli/local/local_run.h"

#include <cstdio>
#include <cstdlib>
#include <filesystem>
#include <utility>
#include <vector>

#include "base/digest.h"
#include "base/engines.h"
#include "base/gpu/visible_cards.h"
#include "cli/flags/arguments.h"
#include "cli/flags/duration.h"
#include "cli/local/local_pool.h"
#include "cli/local/local_run_folder.h"
#include "eval/bundle.h"
#include "wire/failure.h"
#include "wire/task_options.h"

namespace muster::cli {
namespace {

// No other machine can arrive, so a job that cannot continue fails at once.
constexpr double kLocalQuorumWaitSeconds = 0.1;

bool has_local_pool = false, has_one_worker = false;

// Names the command, so that only a repetition of it continues its jobs.
std::string local_run_key(const std::string& input_digest) {
  constexpr size_t kMaxCommandBytes = 4u << 20, kDigits = 16;
  std::error_code error;
  Hasher hasher;
  hasher.add_field(read_file("/proc/self/cmdline", kMaxCommandBytes).value_or(""));
  hasher.add_field(std::filesystem::current_path(error).string());
  hasher.add_field(input_digest);
  return hasher.finish_sha256().hex().substr(0, kDigits);
}

Result<LocalPool::Options> local_pool_options(const LocalRunTarget& target) {
  LocalPool::Options options;
  options.variables["MUSTER_PRIORITY"] = "normal";
  const auto given = target.lm_eval.others.extract("--device");
  MUSTER_TRY(const DeviceChoice device, parse_device(given.empty() ? "auto" : given.mapped()));
  options.variables.insert(device.variables.begin(), device.variables.end());
  options.worker_flags = {"--device=" + device.kind};
  return options;
}

Status submit_to_own_pool(LocalPool::Options options, ServerAddress& server,
                          const std::string& input_digest, const std::function<Status()>& submit) {
  if (!server.proxy.empty()) options.node_flags = {"--proxy=" + server.proxy};
  MUSTER_TRY(const auto folder,
             LocalRunFolder::open(state_home() / "local-runs", local_run_key(input_digest)));
  options.folder = folder.path();
  MUSTER_TRY(auto pool, LocalPool::start(std::move(options)));
  has_local_pool = true;
  server.ip = "127.0.0.1";
  server.port = pool->port();
  server.token_file = pool->token_file().string();
  MUSTER_TRY_STATUS(submit());
  std::fflush(stdout);
  if (has_one_worker) std::fprintf(stderr, "muster: %s\n", kNotCrossChecked);
  pool.reset();
  folder.remove();
  return {};
}

Status submit_to_local_pool(const LocalRunTarget& target, const std::string& input_digest,
                            const std::function<Status()>& submit) {
  MUSTER_TRY(LocalPool::Options options, local_pool_options(target));
  has_one_worker = true;
  target.run.redundancy = "1";
  target.run.quorum_wait_seconds = kLocalQuorumWaitSeconds;
  target.share_weights = false;  // The worker reads the same files and has the same HF_TOKEN.
  return submit_to_own_pool(std::move(options), target.server, input_digest, submit);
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
}

Status submit_to_chosen_pool(const CLI::App& command, const LocalRunTarget& target,
                             const std::string& input_digest,
                             const std::function<Status()>& submit) {
  if (command.count("--local") == 0) {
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

void add_slurm_run_flags(CLI::App& command, SlurmRunFlags& flags) {
  auto* slurm =
      add_slurm_flags(command, flags, "Compute on a temporary pool of up to N Slurm jobs");
  for (const char* name :
       {"--local", "--ip", "--token_file", "--insecure", "--detach", "--share_with"}) {
    slurm->excludes(name);
  }
  command
      .add_option("--idle_exit", flags.idle_exit,
                  "How long a worker without work keeps its allocation")
      ->type_name("DURATION")
      ->check(duration())
      ->capture_default_str()
      ->needs(slurm)
      ->group(slurm->get_group());
}

Status submit_to_slurm_pool(const SlurmRunFlags& slurm, const LocalRunTarget& target,
                            const std::function<Status()>& submit) {
  MUSTER_TRY_STATUS(check_sbatch_args(slurm.sbatch_args));
  const std::string& redundancy = target.run.redundancy;
  if (size_t votes = 0; CLI::detail::lexical_cast(redundancy, votes) && votes > slurm.workers) {
    return fail(Code::kInvalidArgument,
                "--redundancy " + redundancy + " requires at least --slurm " + redundancy);
  }
  has_one_worker = slurm.workers == 1;
  if (has_one_worker) target.run.redundancy = "1";
  LocalPool::Options options{.server_flags = {"--shared_weights_gb=1000000"},
                             .worker_flags = as_sbatch_flags(slurm.sbatch_args),
                             .worker_variables = {{"HF_HUB_OFFLINE", "1"}},
                             .uses_slurm = true};
  const Address own = slurm.own_address();
  const bool is_ipv6 = own.host.find(':') != std::string::npos;
  options.listen = {is_ipv6 ? "::" : is_loopback(own.host) ? "127.0.0.1" : "0.0.0.0", own.port};
  if (target.server.port > 0) options.listen.port = target.server.port;
  options.worker_flags.insert(options.worker_flags.end(),
                              {"--slurm=" + std::to_string(slurm.workers), "--temporary_pool",
                               "--idle_exit=" + slurm.idle_exit,
                               "--slurm_address=" + Address{own.host, options.listen.port}.text()});
  // Slurm chooses the GPU, so cuda:N only means cuda.
  if (const auto device = target.lm_eval.others.extract("--device")) {
    options.worker_flags.push_back("--device=" +
                                   device.mapped().substr(0, device.mapped().find(':')));
  }
  return submit_to_own_pool(std::move(options), target.server, "", submit);
}

bool computes_alone() { return has_one_worker; }

bool runs_locally() { return has_local_pool; }

Status check_can_run_locally(const pb::JobRow& row) {
  if (has_local_pool && wire::needs_bundle(row.request())) MUSTER_TRY_STATUS(eval::check_bundle());
  if (!has_local_pool || wire::waiting_cause(row) != Cause::kNoSuitableMachine) return {};
  const std::string conflict = transformers_engine_conflict();
  if (conflict.empty()) return fail(Code::kUnsupported, row.reason());
  return fail(Code::kUnsupported,
              row.reason() + ". The transformers engine is present, but " + conflict);
}

}  // namespace muster::cli
