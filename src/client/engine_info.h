#pragma once

#include <set>
#include <string>
#include <vector>
#include "base/file.h"
#include "base/json.h"
#include "base/result.h"

namespace muster::client {

// What `muster-engine info --engine native` reports about a model directory, or its error:
// kUnsupported if the native engine lacks a feature, kDataLoss if a file is damaged.
// `tokenizer` is the directory of a separate tokenizer, or empty.
Result<Json> engine_info(const Path& engine, const Path& model, const Path& tokenizer = {});

// Those of the Python `packages` that this transformers engine has. Empty if it cannot be asked.
std::vector<std::string> installed_packages(const Path& engine,
                                            const std::set<std::string>& packages);

}  // namespace muster::client
