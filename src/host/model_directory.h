#pragma once

#include <vector>

#include "base/file.h"
#include "base/result.h"
#include "wire/pb.h"

namespace muster::host {

// Those of a model directory that may decide its answers (base/model_file.h), in order of name.
// kNotFound when there is no config.json.
Result<std::vector<Path>> model_files(const Path& directory);

// Pins a directory: commit is the hex digest of those files' names and bytes. Cost: one pass over
// the weights, about 2 GB/s.
Result<pb::ModelPin> pin_directory(const Path& directory);

}  // namespace muster::host
