#pragma once

#include <span>

#include "eval/task_data.h"
#include "roles/coordinator/state/item.h"
#include "wire/pb.h"

namespace muster::roles::coordinator {

// Counts the texts of one task that never finished thinking, and adds notes where thinking is
// mistaken for the answer. `items` are that task's. It reads the texts that have no end of
// thinking.
void add_thinking(const pb::JobRow& row, const eval::TaskData& task, std::span<const Item> items,
                  pb::TaskResult& out);

}  // namespace muster::roles::coordinator
