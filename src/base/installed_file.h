#pragma once

#include <filesystem>
#include <string_view>

#include "base/result.h"

namespace muster {

// The content of a data file of at most 1 MiB in the program's directory or in ../share/muster. The
// hash fixes it, so it counts as a constant of the program. It stays valid until the process ends.
// Thread-safe.
//
// kNotFound or kDataLoss. A failure is not remembered, so a daemon finds a file that is added
// later.
Result<std::string_view> installed_file(const char* name, const char* sha256_hex);

// Where such a file is, for another program. Empty if it is missing.
std::filesystem::path installed_path(const char* name);

}  // namespace muster
