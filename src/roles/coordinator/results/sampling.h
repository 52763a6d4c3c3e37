#pragma once

#include <span>

#include "roles/coordinator/state/item.h"
#include "wire/pb.h"

namespace muster::roles::coordinator {

// Sets `out.generation` to the numbers and switches that applied to the task's first text. Stop
// strings and markers are left out, because a result is public. Adds a note if those settings leave
// sampling no choice, or if all samples of each document are equal.
void add_sampling(const pb::JobRow& row, std::span<const Item> items, pb::TaskResult& out);

}  // namespace muster::roles::coordinator
