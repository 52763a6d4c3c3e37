#pragma once

#include <cstddef>
#include <string>
#include <string_view>

#include "base/result.h"

namespace muster::eval::files {

bool is_gzip(std::string_view bytes);

// The content of a gzip file, which may have several members (RFC 1952). `packed` is below 4 GiB.
// kDataLoss: the file is damaged or incomplete, or its content exceeds `max_bytes`.
Result<std::string> gunzip(std::string_view packed, size_t max_bytes);

}  // namespace muster::eval::files
