#pragma once

#include <condition_variable>
#include <deque>
#include <functional>
#include <mutex>
#include <thread>
#include <vector>

namespace muster::io {

// Runs tasks on several threads, starting them in order of arrival, so that one slow task does not
// hold up the rest. Destroying it waits for the running tasks and drops the waiting ones.
class WorkPool {
 public:
  WorkPool(size_t threads, size_t max_waiting);
  ~WorkPool();
  WorkPool(const WorkPool&) = delete;
  WorkPool& operator=(const WorkPool&) = delete;

  // False if `max_waiting` tasks are waiting already. The task must not throw.
  [[nodiscard]] bool put(std::function<void()> task);

 private:
  void run();

  const size_t max_waiting_;
  std::mutex mutex_;
  std::condition_variable wake_;
  std::deque<std::function<void()>> waiting_;  // Guarded, like `stopped_`.
  bool stopped_ = false;
  std::vector<std::thread> threads_;
};

}  // namespace muster::io
