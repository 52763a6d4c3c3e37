#include "cli/slurm/slurm_queue.h"

#include <fcntl.h>
#include <unistd.h>

#include <cerrno>
#include <cstring>
#include <random>

#include "base/printable.h"
#include "cli/slurm/slurm_flags.h"
#include "cli/slurm/slurm_programs.h"
#include "eval/text.h"

namespace muster::cli {
namespace {

constexpr const char* kJobNamePrefix = "muster-";
// `read` returns when the parent dies. The second scancel catches a submission that was in flight.
constexpr const char* kGuardScript = R"(trap '' HUP INT TERM; read -r line; "$@"; sleep 5; "$@")";

std::string own_jobs_flag() { return "--user=" + std::to_string(::getuid()); }

std::vector<std::string> scancel_by_name(const std::string& name) {
  return {"scancel", own_jobs_flag(), "--name=" + name};
}

// Slurm expands % in a file name, unless the name has a backslash, which then escapes.
std::string output_pattern(const std::string& path) {
  return path.find('\\') == std::string::npos ? eval::replace_all(path, "%", "%%")
                                              : eval::replace_all(path, "\\", "\\\\");
}

}  // namespace

Result<std::unique_ptr<SlurmQueue>> SlurmQueue::open(Options options) {
  MUSTER_TRY_STATUS(check_sbatch_args(options.sbatch_args));
  const Path name_file = options.folder / "job-name";
  const std::string previous = read_file(name_file, 100).value_or("");
  if (previous.starts_with(kJobNamePrefix)) MUSTER_TRY_STATUS(run_slurm(scancel_by_name(previous)));
  std::unique_ptr<SlurmQueue> queue(
      new SlurmQueue(std::move(options), kJobNamePrefix + std::to_string(std::random_device()())));
  if (const auto tested = queue->sbatch("--test-only", WorkerSlot::at(queue->options_.folder, 0));
      !tested) {
    if (refusal_kind(tested.error().message) == SbatchRefusal::kFinal) return fail(tested.error());
    queue->options_.warn("no node can run a worker now (" + tested.error().message +
                         "); workers will be submitted anyway");
  }
  if (asks_for_several_nodes(queue->options_.sbatch_args)) {
    queue->options_.warn(
        "each worker uses only one node, so the other nodes of its job stay idle; "
        "remove --nodes (-N), and set the number of workers with --slurm");
  }
  MUSTER_TRY_STATUS(queue->list());
  MUSTER_TRY_STATUS(write_file_atomically(name_file, queue->name_));
  MUSTER_TRY_STATUS(queue->start_guard());
  return queue;
}

Status SlurmQueue::start_guard() {
  int ends[2];
  if (::pipe2(ends, O_CLOEXEC) != 0) {
    return fail(Code::kFailed, std::string("cannot create a pipe: ") + std::strerror(errno));
  }
  const Descriptor input(ends[0]);
  guard_input_.emplace(ends[1]);
  std::vector<std::string> arguments = scancel_by_name(name_);
  arguments.insert(arguments.begin(), {"/bin/sh", "-c", kGuardScript, "guard"});
  ChildOptions child = slurm_child(std::move(arguments));
  child.descriptors = {{0, input.fd}, {1, kNullDevice}, {2, kNullDevice}};
  MUSTER_TRY(auto guard, ChildProcess::start(child));
  guard_.emplace(std::move(guard));
  return {};
}

Status SlurmQueue::close() {
  const auto cancelled = run_slurm(scancel_by_name(name_));
  if (cancelled) return {};
  return fail(
      cancelled.error().code,
      cancelled.error().message + "; cancel the workers with 'scancel --name " + name_ + "'");
}

// With --wrap, sbatch refuses a stray word among the user's arguments instead of running it.
Result<std::string> SlurmQueue::sbatch(const char* mode, const WorkerSlot& slot) const {
  std::vector<std::string> arguments = {"sbatch",
                                        mode,
                                        "--job-name=" + name_,
                                        "--nodes=1",
                                        "--output=" + output_pattern(slot.log().string()),
                                        "--open-mode=append",
                                        "--wrap=" + batch_script(options_.worker, slot)};
  if (std::string flag = secret_export_flag(); !flag.empty()) arguments.push_back(std::move(flag));
  arguments.insert(arguments.end(), options_.sbatch_args.begin(), options_.sbatch_args.end());
  return run_slurm(std::move(arguments));
}

Result<std::string> SlurmQueue::submit(size_t slot) {
  auto submitted = sbatch("--parsable", WorkerSlot::at(options_.folder, slot));
  if (!submitted && refusal_kind(submitted.error().message) == SbatchRefusal::kPartitionClosed)
    submitted.error().code = Code::kUnavailable;
  MUSTER_TRY(const auto output, std::move(submitted));
  if (auto id = parse_sbatch(output)) return *id;
  return fail(Code::kUnsupported, "sbatch printed no job id: '" + printable(output, 200) + "'");
}

Result<std::vector<BatchJob>> SlurmQueue::list() {
  return run_slurm({"squeue", "--noheader", "--all", "--states=all", own_jobs_flag(),
                    "--name=" + name_, kSqueueFormat})
      .map(parse_squeue);
}

Status SlurmQueue::cancel(const std::vector<std::string>& ids) {
  std::vector<std::string> arguments = ids;
  arguments.insert(arguments.begin(), "scancel");
  MUSTER_TRY_STATUS(run_slurm(std::move(arguments)));
  return {};
}

}  // namespace muster::cli
