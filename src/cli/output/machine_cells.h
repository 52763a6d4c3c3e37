#pragma once

#include <string>

#include "wire/pb.h"

// Table cells for what a worker can run. They are empty for a machine that has not reported it: a
// coordinator, or one that is not connected.
namespace muster::cli {

// "native, transformers"
std::string engines_cell(const pb::Machine& machine);

// "16.0 GB", or "16.0 GB, GPU 24.0 GB" for a worker that computes on GPUs.
std::string memory_cell(const pb::Machine& machine);

}  // namespace muster::cli
