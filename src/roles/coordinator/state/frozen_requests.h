#pragma once

#include <memory>
#include <string>
#include <vector>

#include "eval/task_data.h"
#include "roles/coordinator/state/item.h"
#include "roles/role.h"

namespace muster::roles::coordinator {

// Why no grant or record can carry the item, to follow its name; empty if they can.
std::string excess_of(const eval::ItemFacts& item);

// What a job asks: its tasks, and the facts about their requests that never change. The only task
// of an open job gains items.
class FrozenRequests {
 public:
  // Called once. Returns the items, numbered across all tasks. They point into `tasks`, which this
  // object keeps alive.
  [[nodiscard]] std::vector<Item> freeze(std::shared_ptr<const FrozenTasks> tasks);
  // Instead of freeze(), for an open job. `task` has no items. Its digest depends only on `job`.
  void open(FrozenTask task, const std::string& job);
  // Returns the new items. The job then has at most kMaxOpenJobItems (checked). The cost does not
  // depend on the earlier items, and copies of the task's list stay valid on any thread.
  [[nodiscard]] std::vector<Item> append(const std::shared_ptr<const eval::ItemList>& list);

  [[nodiscard]] bool can_grow() const { return open_tasks_ != nullptr; }
  // The most items that the job can have, which is the distance between a text's segments.
  [[nodiscard]] uint32_t stride() const { return stride_; }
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
  struct Source {
    std::shared_ptr<const eval::ItemList> list;
    uint32_t index = 0;
  };

  std::shared_ptr<const FrozenTasks> tasks_;
  std::shared_ptr<FrozenTasks> open_tasks_;       // The same, if the job is open.
  std::shared_ptr<std::vector<Source>> sources_;  // By appended item. Its size never changes.
  std::vector<std::shared_ptr<const std::vector<eval::ItemFacts>>> facts_;  // By list.
  std::string digest_, too_large_;
  std::vector<std::string> task_digests_;
  size_t index_limit_ = 0;
  uint32_t stride_ = 0;
};

}  // namespace muster::roles::coordinator
