#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <string>
#include <vector>

#include "base/result.h"
#include "eval/task_data.h"
#include "wire/pages/page_parts.h"

namespace muster::io {

// The tasks of a job before the model's generation defaults are applied.
struct LoadedTasks {
  std::vector<eval::TaskData> tasks;
  wire::PackedJob pages;    // Empty unless they were built from data sets.
  int64_t began_at_ms = 0;  // Unix time. No data was read before it.
  bool is_upload = false;
};

// Lets the jobs of a coordinator share their tasks. Thread-safe.
class SharedTasks {
 public:
  // Tasks live while a job holds them. The latest few live on, for the next job of a sweep. Uploads
  // do not, because a coordinator does not learn that their runs were removed.
  static constexpr size_t kMaxRecent = 2;

  // The tasks under `key`, if their loading began after `after_ms`. Otherwise it calls `load`.
  // Calls with one key wait for each other. Errors are not kept.
  Result<std::shared_ptr<const LoadedTasks>> get(const std::string& key, int64_t after_ms,
                                                 const std::function<Result<LoadedTasks>()>& load);

 private:
  struct Entry {
    std::mutex loading;
    std::weak_ptr<const LoadedTasks> tasks;  // Written under both mutexes.
  };
  std::shared_ptr<Entry> entry_of(const std::string& key);

  std::mutex mutex_;
  std::map<std::string, std::shared_ptr<Entry>> entries_;
  std::deque<std::shared_ptr<const LoadedTasks>> recent_;
};

}  // namespace muster::io
