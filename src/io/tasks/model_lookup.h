#pragma once

#include <atomic>
#include <chrono>
#include <mutex>
#include <optional>
#include <string>

#include "host/lm_eval/task_process.h"
#include "host/ports.h"
#include "io/hub/hub.h"
#include "io/tasks/data_sets.h"
#include "io/work_pool.h"

namespace muster::io {

// Asks the Hub which commit a name means, on threads of its own: a name for which the Hub is slow
// keeps no other waiting. Each look-up ends by the Hub's deadline; what could not begin within
// kLongestWait, or finds kMostWaiting before it, is answered by kTryLater. Destroying it ends those
// under way, except that a check of the job's data ends with its DataSets::Stopper.
class ModelLookup final : public host::Hub {
 public:
  static constexpr int kThreads = 4;
  static constexpr size_t kMostWaiting = 100;
  static constexpr std::chrono::seconds kLongestWait{30};
  // For so long, lm-eval's selection of tasks also serves the next models of a sweep.
  static constexpr std::chrono::seconds kSelectionLifetime{60};

  // `inbox` and `data` outlive the object. A job is pinned only if `data` can find its splits.
  ModelLookup(host::Inbox& inbox, const HubSettings& settings, const DataSets& data,
              host::LmEvalSettings lm_eval = {});
  ~ModelLookup() override;
  void pin(pb::Role owner, const roles::PinModel& pin) override;

 private:
  struct Work {
    pb::Role owner;
    roles::PinModel pin;
    std::chrono::steady_clock::time_point asked;
  };
  struct RecentSelection {
    std::string key, model;
    std::chrono::steady_clock::time_point expires;
    pb::ResolvedTasks tasks;
  };
  Result<pb::ModelPin> look_up(const Work& work, std::optional<pb::ResolvedTasks>& tasks);
  Result<pb::ResolvedTasks> select_tasks(const pb::JobRow& job);

  host::Inbox& inbox_;
  const DataSets& data_;
  const host::LmEvalSettings lm_eval_;
  io::Hub hub_;
  std::atomic<bool> stopped_ = false;
  std::mutex recent_mutex_;
  RecentSelection recent_;
  // Last, because they use all of the above. A slow lm-eval must not hold up other jobs.
  WorkPool plain_{kThreads, kMostWaiting}, with_lm_eval_{kThreads, kMostWaiting};
};

}  // namespace muster::io
