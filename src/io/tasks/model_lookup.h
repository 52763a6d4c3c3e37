#pragma once

#include <atomic>
#include <chrono>
#include <condition_variable>
#include <deque>
#include <mutex>
#include <thread>
#include <vector>

#include "host/lm_eval/task_process.h"
#include "host/ports.h"
#include "io/hub/hub.h"
#include "io/tasks/data_sets.h"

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
  void run();
  Result<pb::ModelPin> look_up(const Work& work, std::optional<pb::ResolvedTasks>& tasks);

  host::Inbox& inbox_;
  const DataSets& data_;
  const host::LmEvalSettings lm_eval_;
  io::Hub hub_;
  std::mutex mutex_;
  std::condition_variable wake_;
  std::deque<Work> work_;  // kMostWaiting; see pin().
  std::atomic<bool> stopped_ = false;
  std::vector<std::thread> threads_;  // Last: they use all of the above.
};

}  // namespace muster::io
