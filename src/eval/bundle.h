#pragma once

#include <string_view>

#include "base/result.h"

// The bundle: the benchmark rows in benchmark-rows.jsonl (data/README.md). The file is in the
// program's directory or in ../share/muster. Installations for workers do not have it.
namespace muster::eval {

inline constexpr const char* kBundleFile = "benchmark-rows.jsonl";

// Reads the file and checks its hash, unless an earlier call succeeded. Thread-safe.
// kUnsupported: it is missing or damaged. The message names no directory of this machine, because
// it can become a job's public reason.
Status check_bundle();

// The JSON lines of one part, such as "tinyMMLU.jsonl"; empty if there is no such part. They stay
// valid until the process ends. The errors are those of check_bundle().
Result<std::string_view> bundled(std::string_view name);

}  // namespace muster::eval
