#pragma once

#include <memory>
#include <string>
#include <vector>

#include "eval/task_data.h"
#include "roles/coordinator/state/item.h"
#include "roles/role.h"

namespace muster::roles::coordinator {

// What a job asks: its tasks, and the facts about their requests that never change.
class FrozenRequests {
 public:
  // Called once. Returns the items, numbered across all tasks. They point into `tasks`, which this
  // object keeps alive.
  [[nodiscard]] std::vector<Item> freeze(std::shared_ptr<const FrozenTasks> tasks);

  // Why a pool cannot carry the job; empty if it can.
  [[nodiscard]] const std::string& too_large() const { return too_large_; }
  [[nodiscard]] const FrozenTasks& tasks() const { return *tasks_; }
  [[nodiscard]] const std::string& digest() const { return digest_; }  // Of all requests.
  [[nodiscard]] const std::string& task_digest(size_t task) const { return task_digests_[task]; }
  // "tinyMMLU item 17", for a person.
  [[nodiscard]] std::string name_of(const Item& item) const;
  // The index of every item and segment is below this.
  [[nodiscard]] size_t index_limit() const { return index_limit_; }

 private:
  std::shared_ptr<const FrozenTasks> tasks_;
  std::vector<std::shared_ptr<const std::vector<eval::ItemFacts>>> facts_;  // By task.
  std::string digest_, too_large_;
  std::vector<std::string> task_digests_;
  size_t index_limit_ = 0;
};

}  // namespace muster::roles::coordinator
