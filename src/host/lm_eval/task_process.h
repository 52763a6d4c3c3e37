#pragma once

#include <chrono>
#include <functional>
#include <string>

#include "base/file.h"
#include "base/json.h"
#include "base/result.h"

namespace muster::host {

// How muster-lm-eval is run (docs/internals/task-protocol.md).
struct LmEvalSettings {
  Path program;  // Empty: it is not installed.
  Path data_dir, include_path;
  std::string proxy;
  bool confirm_run_unsafe_code = false;
  // For a coordinator, which runs other people's requests: only lm-eval's own tasks, limited
  // memory, and only the environment variables that downloads need.
  bool stock_only = false;
  std::function<bool()> is_stopped;     // Polled while a step runs. May be empty.
  Path reply_cache;                     // For `render` and `resolve` (reply_cache.h). Empty: none.
  std::function<void()> on_cache_miss;  // Called before one of those steps runs. May be empty.
  std::string files_command;            // As in client::LocalLmEval.
};

// One run of the child, in a temporary folder that is deleted with the object.
class TaskProcess {
 public:
  static constexpr std::chrono::hours kDefaultTimeout{2};

  static Result<TaskProcess> prepare();
  TaskProcess(TaskProcess&& other) noexcept;
  TaskProcess& operator=(TaskProcess&&) = delete;
  ~TaskProcess();

  [[nodiscard]] Path file(const char* name) const { return folder_ / name; }

  // Returns the reply or its error. The child may go without progress for `timeout`, which
  // MUSTER_LM_EVAL_TIMEOUT replaces. kFailed: the child
  // crashed or hung. kInterrupted: it was stopped. No process of its group outlives the call.
  [[nodiscard]] Result<Json> run(const LmEvalSettings& settings, const std::string& step,
                                 const Json& request,
                                 std::chrono::seconds timeout = kDefaultTimeout) const;

 private:
  explicit TaskProcess(Path folder) : folder_(std::move(folder)) {}

  Path folder_;
};

}  // namespace muster::host
