#pragma once

#include <atomic>
#include <condition_variable>
#include <cstdint>
#include <functional>
#include <mutex>
#include <thread>
#include <vector>

namespace muster::engine {

// Runs loops on several threads. Threads claim one task at a time and sleep when there is none, so
// a thread that loses its core to another program delays only the task that it holds.
//
// Loops may nest. A thread without a task of the outer loop helps with the inner ones.
class ThreadPool {
 public:
  // The calling thread counts as one of `threads`.
  explicit ThreadPool(int threads = 1) { resize(threads); }
  ~ThreadPool() { resize(1); }
  ThreadPool(const ThreadPool&) = delete;
  ThreadPool& operator=(const ThreadPool&) = delete;

  // Not while a loop runs.
  void resize(int threads);
  [[nodiscard]] int threads() const { return static_cast<int>(workers_.size()) + 1; }

  // Calls task(0) to task(count - 1), starting them in this order. Rethrows a task's exception.
  void for_each(int64_t count, const std::function<void(int64_t)>& task);
  // For independent tasks. Each thread takes a run of consecutive ones, so that it reads memory in
  // order, and then helps with the other runs.
  void for_each_in_runs(int64_t count, const std::function<void(int64_t)>& task);

  // For a task that depends on one that started earlier, which calls notify() after each change.
  void wait_until(const std::function<bool()>& is_ready);
  void notify();

 private:
  struct Loop;
  void run_tasks(Loop& loop);
  void help_until(std::unique_lock<std::mutex>& lock, const std::function<bool()>& is_done);
  void sleep_until_change(std::unique_lock<std::mutex>& lock);
  void announce_change();

  std::mutex mutex_;
  std::condition_variable changed_;
  std::atomic<uint64_t> changes_ = 0;
  std::atomic<int> idle_ = 0;
  std::vector<Loop*> loops_;
  bool stopping_ = false;
  std::vector<std::thread> workers_;
};

}  // namespace muster::engine
