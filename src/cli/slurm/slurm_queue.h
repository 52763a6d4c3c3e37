#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "base/child_process.h"
#include "base/file.h"
#include "cli/cluster/batch_queue.h"
#include "cli/slurm/batch_script.h"

namespace muster::cli {

// Workers as Slurm jobs that share one random job name.
//
// A guard process cancels them if this process dies, even by SIGKILL. If the guard dies too, the
// next queue in the same directory cancels them, unless they have exited by then.
class SlurmQueue final : public BatchQueue {
 public:
  struct Options {
    Path folder;  // Absolute, and locked by the caller. It contains the WorkerSlots.
    std::vector<std::string> sbatch_args;
    BatchWorker worker;
    std::function<void(const std::string&)> warn;
  };

  // Submits nothing, but fails if Slurm is missing or would always refuse the request.
  static Result<std::unique_ptr<SlurmQueue>> open(Options options);
  // Without it, destroying the queue leaves the jobs running.
  Status close() override;

  [[nodiscard]] const std::string& job_name() const { return name_; }

  Result<std::string> submit(size_t slot) override;
  Result<std::vector<BatchJob>> list() override;
  Status cancel(const std::vector<std::string>& ids) override;

 private:
  SlurmQueue(Options options, std::string name)
      : options_(std::move(options)), name_(std::move(name)) {}
  [[nodiscard]] Result<std::string> sbatch(const char* mode, const WorkerSlot& slot) const;
  Status start_guard();

  Options options_;
  std::string name_;
  std::optional<Descriptor> guard_input_;
  std::optional<ChildProcess> guard_;
};

}  // namespace muster::cli
