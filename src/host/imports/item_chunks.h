#pragma once

#include <vector>

#include "wire/pb.h"

namespace muster::host {

// Cuts all items of a task into chunks that fit a message, for a run that no coordinator has
// stored.
std::vector<pb::ItemChunk> chunks_of(const pb::TaskResult& task, std::vector<pb::ItemResult> items);

}  // namespace muster::host
