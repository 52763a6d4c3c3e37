#pragma once

#include <chrono>
#include <functional>
#include <future>
#include <memory>
#include <mutex>
#include <stop_token>
#include <string>

#include "wire/pb.h"

namespace muster::io {

// Keeps a worker's abilities current, because GPUs appear, fail and fill up while it runs. Only
// changed() is thread-safe.
class AbilityWatch {
 public:
  // Runs on a thread of its own, one call at a time. Null if nothing can change.
  using Probe = std::function<pb::Abilities(const std::stop_token&)>;

  AbilityWatch(pb::Abilities initial, Probe probe, std::chrono::milliseconds interval);
  ~AbilityWatch() { stop_.request_stop(); }

  // Starts a probe if one is due, and returns whether current() is up to date. Call it only while
  // the worker holds no GPU memory, which would count as used.
  bool refresh();
  // Makes the next probe due at once.
  void invalidate() { due_ = {}; }
  // Adds a phrase to the published notice, in place of the previous one.
  void set_fallback(const std::string& fallback);

  [[nodiscard]] const pb::Abilities& current() const { return current_; }
  // As host::Engine::changed_abilities().
  std::shared_ptr<const pb::Abilities> changed();

 private:
  void publish();

  const Probe probe_;
  const std::chrono::milliseconds interval_;
  pb::Abilities current_;
  std::string fallback_;
  std::chrono::steady_clock::time_point due_, polled_at_;
  std::mutex mutex_;
  std::shared_ptr<const pb::Abilities> published_;  // Guarded by the mutex.
  std::stop_source stop_;
  std::future<pb::Abilities> running_;
};

}  // namespace muster::io
