#include "engine/cores/thread_pool.h"

#include <algorithm>
#include <chrono>
#include <exception>
#include <system_error>

namespace muster::engine {
namespace {

// About the time that waking a thread takes. Longer spinning would waste a busy machine's cores.
constexpr auto kSpinTime = std::chrono::microseconds(40);

thread_local int nesting_depth = 0;  // The number of tasks that this thread is inside of.

// The mutex is held for far less time than it takes to sleep and wake up.
void acquire(std::unique_lock<std::mutex>& lock) {
  if (lock.try_lock()) return;
  const auto deadline = std::chrono::steady_clock::now() + kSpinTime;
  while (std::chrono::steady_clock::now() < deadline) {
    if (lock.try_lock()) return;
  }
  lock.lock();
}

}  // namespace

struct ThreadPool::Loop {
  const std::function<void(int64_t)>& task;
  const int64_t count;
  const int depth;
  std::atomic<int64_t> next = 0;
  int helpers = 0;
  std::exception_ptr error;
};

void ThreadPool::resize(int threads) {
  if (threads == this->threads()) return;
  {
    const std::lock_guard lock(mutex_);
    stopping_ = true;
    announce_change();
  }
  for (std::thread& worker : workers_) worker.join();
  workers_.clear();
  stopping_ = false;
  const auto work = [this] {
    std::unique_lock lock(mutex_);
    help_until(lock, [this] { return stopping_; });
  };
  for (int i = 1; i < threads; ++i) {
    try {
      workers_.emplace_back(work);
    } catch (const std::system_error&) {
      break;  // The system's limit on threads is reached. Fewer threads give the same results.
    }
  }
}

void ThreadPool::for_each(int64_t count, const std::function<void(int64_t)>& task) {
  if (count <= 1 || workers_.empty() || (nesting_depth > 0 && idle_ == 0)) {
    for (int64_t i = 0; i < count; ++i) task(i);
    return;
  }
  Loop loop{task, count, nesting_depth};
  std::unique_lock lock(mutex_, std::defer_lock);
  acquire(lock);
  loops_.push_back(&loop);
  announce_change();
  lock.unlock();
  run_tasks(loop);
  acquire(lock);
  std::erase(loops_, &loop);
  help_until(lock, [&] { return loop.helpers == 0; });
  if (loop.error) std::rethrow_exception(loop.error);
}

void ThreadPool::for_each_in_runs(int64_t count, const std::function<void(int64_t)>& task) {
  struct alignas(64) Run {
    std::atomic<int64_t> taken = 0;
  };
  const int64_t size = std::min<int64_t>(count, threads());
  std::vector<Run> runs(static_cast<size_t>(size));
  for_each(size, [&](int64_t own) {
    for (int64_t turn = 0; turn < size; ++turn) {
      const int64_t run = (own + turn) % size;
      const int64_t begin = count * run / size, end = count * (run + 1) / size;
      std::atomic<int64_t>& taken = runs[run].taken;
      if (begin + taken >= end) continue;
      for (int64_t i = begin + taken++; i < end; i = begin + taken++) task(i);
    }
  });
}

void ThreadPool::wait_until(const std::function<bool()>& is_ready) {
  if (is_ready()) return;
  std::unique_lock lock(mutex_);
  help_until(lock, is_ready);
}

void ThreadPool::notify() {
  const std::lock_guard lock(mutex_);
  announce_change();
}

void ThreadPool::run_tasks(Loop& loop) {
  const int own_depth = nesting_depth;
  nesting_depth = loop.depth + 1;
  try {
    for (int64_t i = loop.next++; i < loop.count; i = loop.next++) loop.task(i);
  } catch (...) {
    const std::lock_guard lock(mutex_);
    loop.error = std::current_exception();
    loop.next = loop.count;
  }
  nesting_depth = own_depth;
}

void ThreadPool::help_until(std::unique_lock<std::mutex>& lock,
                            const std::function<bool()>& is_done) {
  // A thread inside a task must not start a later task of the same loop, which might wait for it.
  const auto can_help = [](const Loop* loop) {
    return loop->depth >= nesting_depth && loop->next < loop->count;
  };
  while (!is_done()) {
    const auto found = std::find_if(loops_.begin(), loops_.end(), can_help);
    if (found == loops_.end()) {
      sleep_until_change(lock);
      continue;
    }
    Loop& loop = **found;
    ++loop.helpers;
    lock.unlock();
    run_tasks(loop);
    acquire(lock);
    if (--loop.helpers == 0) announce_change();
  }
}

void ThreadPool::sleep_until_change(std::unique_lock<std::mutex>& lock) {
  const uint64_t seen = changes_;
  ++idle_;
  lock.unlock();
  const auto deadline = std::chrono::steady_clock::now() + kSpinTime;
  while (changes_ == seen && std::chrono::steady_clock::now() < deadline) {
  }
  acquire(lock);
  changed_.wait(lock, [&] { return changes_ != seen; });
  --idle_;
}

void ThreadPool::announce_change() {
  ++changes_;
  changed_.notify_all();
}

}  // namespace muster::engine
