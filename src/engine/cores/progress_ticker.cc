#include "engine/cores/progress_ticker.h"

#include <chrono>
#include <condition_variable>
#include <mutex>
#include <utility>

namespace muster::engine {

ProgressTicker::ProgressTicker(std::function<void()> report) {
  if (!report) return;
  thread_ = std::jthread([report = std::move(report)](const std::stop_token& stop) {
    constexpr std::chrono::milliseconds kInterval{200};
    std::mutex mutex;
    std::condition_variable_any stopped;
    std::unique_lock lock(mutex);
    for (auto left = std::chrono::minutes(5) / kInterval; left > 0; --left) {
      if (stopped.wait_for(lock, stop, kInterval, [&] { return stop.stop_requested(); })) return;
      report();
    }
  });
}

}  // namespace muster::engine
