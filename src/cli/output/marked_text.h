#pragma once

#include <cstddef>
#include <string>
#include <string_view>

#include "wire/pb.h"

namespace muster::cli {

// One printable line with at most about `bytes` of the text. It is the part around the grade's
// answer, which stands between » and «, or else the text's end.
std::string marked_excerpt(std::string_view text, const pb::Grade& grade, size_t bytes);

}  // namespace muster::cli
