#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "base/child_process.h"
#include "base/result.h"
#include "cli/cluster/batch_queue.h"

// Runs Slurm's client programs and reads their output.
namespace muster::cli {

// The environment lacks the pool's token, the variables of an enclosing Slurm job, and those that
// filter squeue and scancel. Defaults such as SBATCH_ACCOUNT stay.
ChildOptions slurm_child(std::vector<std::string> arguments);

// Returns stdout. kUnsupported: the program is missing or has failed. kTryLater: it hangs.
Result<std::string> run_slurm(std::vector<std::string> arguments);

// Reads squeue's output in kSqueueFormat. Other lines, such as a site's banner, are skipped.
inline constexpr const char* kSqueueFormat = "--format=%i|%T|%r|%P";
std::vector<BatchJob> parse_squeue(const std::string& output);
// The job id in the output of `sbatch --parsable`.
std::optional<std::string> parse_sbatch(const std::string& output);
// What an error message of sbatch means.
enum class SbatchRefusal : uint8_t {
  kFinal,
  kNoNodeNow,  // --test-only ignores drained nodes, so only a submission shows whether any node
               // fits.
  kPartitionClosed,
};
SbatchRefusal refusal_kind(const std::string& message);
// [[DAYS-]HOURS:]MINUTES:SECONDS. Nothing for other text, such as UNLIMITED.
std::optional<std::chrono::seconds> parse_slurm_time(const std::string& text);

bool is_in_slurm_job();
// The time until the limit of this process's Slurm job, if it has one.
Result<std::optional<std::chrono::seconds>> slurm_time_left();

}  // namespace muster::cli
