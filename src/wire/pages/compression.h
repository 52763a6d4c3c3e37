#pragma once

#include <cstddef>
#include <string>
#include <string_view>

#include "base/result.h"

namespace muster::wire {

// zlib's format. `level` is from 0 (no compression) to 9 (smallest).
std::string compress(std::string_view bytes, int level);

// It never inflates more than `max_bytes`. kDataLoss if the data is corrupt or longer than that.
Result<std::string> decompress(std::string_view packed, size_t max_bytes);

}  // namespace muster::wire
