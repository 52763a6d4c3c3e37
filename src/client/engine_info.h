#pragma once

#include "base/file.h"
#include "base/json.h"
#include "base/result.h"

namespace muster::client {

// What `muster-engine info --engine native` reports about a model directory, or its error:
// kUnsupported if the native engine lacks a feature, kDataLoss if a file is damaged.
Result<Json> engine_info(const Path& engine, const Path& model);

}  // namespace muster::client
