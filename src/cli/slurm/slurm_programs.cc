#include "cli/slurm/slurm_programs.h"

#include <unistd.h>

#include <CLI/CLI.hpp>
#include <algorithm>
#include <charconv>
#include <cstdlib>
#include <ctime>
#include <map>
#include <set>
#include <utility>

#include "base/printable.h"

namespace muster::cli {
namespace {

constexpr std::chrono::seconds kSlurmTimeout{60};

bool is_hidden_from_slurm(const std::string& name) {
  static const std::set<std::string> kAlways = {"MUSTER_TOKEN",     "MUSTER_SERVER",
                                                "SBATCH_ARRAY_INX", "SBATCH_CLUSTERS",
                                                "SBATCH_ERROR",     "SBATCH_WAIT"};
  static const std::set<std::string> kNever = {"SLURM_CLUSTERS", "SLURM_CONF", "SLURM_CONF_SERVER",
                                               "SLURM_JWT"};
  // These describe the enclosing job's allocation.
  static const std::set<std::string> kInsideJob = {"CUDA_VISIBLE_DEVICES", "GPU_DEVICE_ORDINAL",
                                                   "ROCR_VISIBLE_DEVICES", "OMP_NUM_THREADS",
                                                   "TMPDIR"};
  if (kNever.contains(name)) return false;
  return kAlways.contains(name) || (is_in_slurm_job() && kInsideJob.contains(name)) ||
         name.starts_with("SLURM_") || name.starts_with("SQUEUE_") || name.starts_with("SCANCEL_");
}

std::optional<uint32_t> slurm_number(const std::string& text) {
  uint32_t number = 0;
  const char* end = text.data() + text.size();
  const auto [rest, error] = std::from_chars(text.data(), end, number);
  return error == std::errc() && rest == end ? std::optional(number) : std::nullopt;
}

// Every other state, such as REQUEUED or SUSPENDED, is that of a job that may run later.
BatchJob::Phase phase_of_state(const std::string& state) {
  using Phase = BatchJob::Phase;
  static const std::map<std::string, Phase> kPhases = {
      {"RUNNING", Phase::kRunning},   {"COMPLETING", Phase::kCompleting},
      {"COMPLETED", Phase::kExited},  {"CANCELLED", Phase::kStopped},
      {"PREEMPTED", Phase::kStopped}, {"TIMEOUT", Phase::kStopped},
      {"NODE_FAIL", Phase::kStopped}, {"BOOT_FAIL", Phase::kStopped},
      {"FAILED", Phase::kFailed},     {"OUT_OF_MEMORY", Phase::kFailed},
      {"DEADLINE", Phase::kFailed}};
  const auto found = kPhases.find(state);
  return found == kPhases.end() ? Phase::kPending : found->second;
}

// `reason` is one of squeue's reason codes, such as QOSMaxGRESPerJob.
bool is_permanent_reason(const std::string& reason) {
  return reason == "PartitionTimeLimit" || reason == "DependencyNeverSatisfied" ||
         reason == "MaxMemPerLimit" || reason.starts_with("QOSMin") ||
         reason.ends_with("NotAllowed") || reason.ends_with("PerNode") ||
         reason.ends_with("PerJob") || reason.ends_with("PerJobLimit");
}

std::string advice_for_reason(const std::string& reason) {
  if (reason == "JobHeldAdmin") return "ask the cluster's administrators to release the jobs";
  if (reason == "JobHeldUser" || reason == "JobHoldMaxRequeue" || reason.ends_with("held"))
    return "release the jobs with 'scontrol release', or cancel them";
  if (reason == "QOSMinGRES")
    return "request a GPU after --, such as --gres gpu:1, or choose another partition";
  if (reason.starts_with("QOSMin"))
    return "request at least the minimum that 'sacctmgr show qos' lists as MinTRES";
  const bool is_suspect = reason == "BadConstraints" || reason == "PartitionConfig" ||
                          reason == "InvalidQOS" || reason == "ReservationDeleted" ||
                          reason == "ReservationInvalid";
  return is_suspect || is_permanent_reason(reason) ? "change the arguments after --" : "";
}

std::string complaint_of(const std::string& program, const ChildOutput& output) {
  std::vector<std::string> lines = CLI::detail::split(output.err, '\n');
  for (std::string& line : lines) {
    for (const std::string& prefix : {program + ": ", std::string("error: ")}) {
      if (line.starts_with(prefix)) line.erase(0, prefix.size());
    }
  }
  std::erase(lines, "");
  if (lines.empty()) return program + " " + output.exit.describe();
  return program + " failed: " + printable(CLI::detail::join(lines, "; "), 1000);
}

}  // namespace

ChildOptions slurm_child(std::vector<std::string> arguments) {
  ChildOptions child{.arguments = std::move(arguments), .group = ProcessGroup::kOwnSession};
  for (char* const* entry = environ; *entry != nullptr; ++entry) {
    const std::string text = *entry, name = text.substr(0, text.find('='));
    if (is_hidden_from_slurm(name)) child.variables[name] = std::nullopt;
  }
  // squeue and scancel must ask the cluster that sbatch submits to.
  if (const char* clusters = std::getenv("SBATCH_CLUSTERS")) {
    child.variables["SLURM_CLUSTERS"] = clusters;
  }
  return child;
}

Result<std::string> run_slurm(std::vector<std::string> arguments) {
  const std::string program = arguments.front();
  ChildOptions child = slurm_child(std::move(arguments));
  child.dies_with_parent = true;
  auto output = run_child(std::move(child), {.timeout = kSlurmTimeout});
  if (!output && output.error().code == Code::kNotFound) {
    return fail(Code::kUnsupported,
                program + " is not on the PATH; use a login node, or load the Slurm module");
  }
  if (!output) return fail(output.error());
  if (!output->exit.succeeded()) return fail(Code::kUnsupported, complaint_of(program, *output));
  return std::move(output->out);
}

std::vector<BatchJob> parse_squeue(const std::string& output) {
  std::vector<BatchJob> jobs;
  for (const std::string& line : CLI::detail::split(output, '\n')) {
    const std::vector<std::string> fields = CLI::detail::split(line, '|');
    if (fields.size() < 2 || !slurm_number(fields[0])) continue;
    const bool has_reason = fields.size() > 2 && fields[2] != "None";
    jobs.push_back({fields[0], phase_of_state(fields[1]), fields[1], has_reason ? fields[2] : ""});
    BatchJob& job = jobs.back();
    if (job.phase != BatchJob::Phase::kPending) continue;
    // With several partitions, a limit may hold for only one of them.
    const bool has_one_partition = fields.size() > 3 && fields[3].find(',') == std::string::npos;
    job.is_hopeless = has_one_partition && is_permanent_reason(job.reason);
    if (has_one_partition || !is_permanent_reason(job.reason))
      job.advice = advice_for_reason(job.reason);
  }
  return jobs;
}

std::optional<std::string> parse_sbatch(const std::string& output) {
  std::optional<std::string> id;
  for (const std::string& line : CLI::detail::split(output, '\n')) {
    if (std::string first = line.substr(0, line.find(';')); slurm_number(first)) id = first;
  }
  return id;
}

// sbatch exits with 1 for every error, so only the text tells them apart.
SbatchRefusal refusal_kind(const std::string& message) {
  const auto has = [&](const char* words) { return message.find(words) != std::string::npos; };
  if (has("partition not available")) return SbatchRefusal::kPartitionClosed;
  const bool may_pass = has("node configuration is not available") || has("node not available") ||
                        has("not available now") || has("not usable now") ||
                        has("nodes are busy") || has("DOWN state") ||
                        has("maintenance reservation");
  return may_pass ? SbatchRefusal::kNoNodeNow : SbatchRefusal::kFinal;
}

std::optional<std::chrono::seconds> parse_slurm_time(const std::string& text) {
  constexpr int64_t kUnits[] = {1, 60, 3600, 86'400};
  const auto fields = CLI::detail::split(CLI::detail::find_and_replace(text, "-", ":"), ':');
  if (fields.size() < 2 || fields.size() > std::size(kUnits)) return std::nullopt;
  std::chrono::seconds time{0};
  for (size_t i = 0; i < fields.size(); ++i) {
    const auto number = slurm_number(fields[fields.size() - 1 - i]);
    if (!number) return std::nullopt;
    time += std::chrono::seconds(*number * kUnits[i]);
  }
  return time;
}

bool is_in_slurm_job() {
  const char* id = std::getenv("SLURM_JOB_ID");
  return id != nullptr && slurm_number(id);
}

Result<std::optional<std::chrono::seconds>> slurm_time_left() {
  if (!is_in_slurm_job()) return std::nullopt;
  const char* variable = std::getenv("SLURM_JOB_END_TIME");  // Since Slurm 23.02.
  const int64_t left =
      slurm_number(variable != nullptr ? variable : "").value_or(0) - std::time(nullptr);
  if (left > 0) return std::chrono::seconds(left);
  // The id of a job array's last task also selects all other tasks.
  const std::string id = std::getenv("SLURM_JOB_ID");
  MUSTER_TRY(const auto output,
             run_slurm({"squeue", "--noheader", "--jobs=" + id, "--format=%A|%L"}));
  for (const std::string& line : CLI::detail::split(output, '\n')) {
    if (line.starts_with(id + "|")) return parse_slurm_time(line.substr(id.size() + 1));
  }
  return std::nullopt;
}

}  // namespace muster::cli
