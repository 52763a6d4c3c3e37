#include "io/tasks/shared_tasks.h"

#include <utility>

namespace muster::io {

std::shared_ptr<SharedTasks::Entry> SharedTasks::entry_of(const std::string& key) {
  const std::lock_guard lock(mutex_);
  std::erase_if(entries_, [](const auto& one) {
    return one.second.use_count() == 1 && one.second->tasks.expired();
  });
  return entries_.try_emplace(key, std::make_shared<Entry>()).first->second;
}

Result<std::shared_ptr<const LoadedTasks>> SharedTasks::get(
    const std::string& key, int64_t after_ms, const std::function<Result<LoadedTasks>()>& load) {
  const std::shared_ptr<Entry> entry = entry_of(key);
  const std::lock_guard loading(entry->loading);
  const std::shared_ptr<const LoadedTasks> earlier = entry->tasks.lock();
  std::shared_ptr<const LoadedTasks> tasks = earlier;
  if (!earlier || earlier->began_at_ms <= after_ms) {
    MUSTER_TRY(LoadedTasks loaded, load());
    tasks = std::make_shared<const LoadedTasks>(std::move(loaded));
  }
  const std::lock_guard lock(mutex_);
  entry->tasks = tasks;
  if (tasks->is_upload) return tasks;
  std::erase(recent_, earlier);
  recent_.push_back(tasks);
  if (recent_.size() > kMaxRecent) recent_.pop_front();
  return tasks;
}

}  // namespace muster::io
