#pragma once

#include <atomic>
#include <chrono>
#include <cstdint>
#include <optional>
#include <string>

#include "apps/daemon/worker_options.h"
#include "cli/flags/lending_hours.h"
#include "cli/local/worker_status.h"
#include "io/work_thread.h"
#include "roles/worker/activity.h"

namespace muster::apps {

// Keeps a worker's owner informed: it writes the status file, and logs pauses and the contribution
// after each job and at the end. Files are measured and written on its own thread, and a failure to
// write is ignored. One thread calls the methods, except where noted.
class LenderReport {
 public:
  struct Setup {
    Path state_dir, hub_cache;
    std::string machine, server;
  };
  LenderReport(const WorkerOptions& options, Setup setup);
  // Saves the last update, and logs the totals if the worker was ever connected.
  ~LenderReport();
  LenderReport(const LenderReport&) = delete;
  LenderReport& operator=(const LenderReport&) = delete;

  // Call it several times a second.
  void update(const roles::worker::Activity& activity, bool is_connected);

  [[nodiscard]] pb::MachineUsage usage() const;
  [[nodiscard]] bool is_paused() const { return is_paused_; }  // Safe from any thread.

 private:
  using Clock = std::chrono::steady_clock;
  struct Save {
    cli::WorkerStatus status;
    bool logs_totals = false;
  };

  void log_changes(const cli::WorkerStatus& before) const;
  void save(Save request);

  const Setup setup_;
  const Descriptor running_;
  const cli::WorkerStatus earlier_;  // As the previous run left it.
  const bool logs_totals_;
  std::optional<cli::LendingHours> hours_;
  cli::WorkerStatus status_;
  bool was_connected_ = false;
  uint64_t logged_answers_ = 0;
  Clock::time_point saved_at_{}, logged_at_ = Clock::now();

  std::atomic<bool> is_paused_ = false;
  std::atomic<uint64_t> model_bytes_ = 0, record_bytes_ = 0;
  cli::WorkerStatus written_;  // Only save() uses it.
  std::optional<io::WorkThread<Save>> thread_;
};

}  // namespace muster::apps
