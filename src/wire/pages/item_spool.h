#pragma once

#include <array>
#include <cstddef>
#include <vector>

#include "base/disk/spool.h"
#include "base/result.h"
#include "eval/task_data.h"
#include "muster/v1/pages.pb.h"
#include "wire/pb.h"

namespace muster::wire {

// Collects the items of a job in one Spool, from which its tasks then decode them on demand. Only
// 32 bytes per item stay in memory. Errors of the Spool have the code kDisk.
class ItemSpool {
 public:
  // Appends an item that has passed check_page_item() to the task with this index, and returns it
  // decoded. kDataLoss as in from_page_item().
  Result<eval::Item> add(size_t task, pb::PageItem item);
  // Replaces the items of each task by those that were added to it. Call it once.
  Status finish(std::vector<eval::TaskData>& tasks);

  // Where an item begins, and where the piece ends that each eval::Detail adds to it.
  using Offsets = std::array<size_t, 4>;

 private:
  Spool spool_;
  std::vector<std::vector<Offsets>> tasks_;
};

// Moves the items of tasks that pack_pages() accepts out of memory.
Status spool_items(std::vector<eval::TaskData>& tasks);

}  // namespace muster::wire
