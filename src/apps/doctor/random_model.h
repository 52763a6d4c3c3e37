#pragma once

#include "base/file.h"
#include "base/result.h"
#include "wire/pb.h"

namespace muster::apps::doctor {

// Writes a Llama with 50 M random parameters (100 MB) into an existing folder. It is the same on
// every machine, and each byte of a text is one token. The pin has its sizes, and float32.
Result<pb::ModelPin> write_random_model(const Path& folder);

}  // namespace muster::apps::doctor
