#pragma once

#include <string>

#include "base/result.h"
#include "wire/pb.h"

namespace muster::roles::server {

// Of the server: its name and its number (wire/release.h).
struct Release {
  std::string version;
  uint32_t number = 0;
  uint32_t minimum = 1;  // --min_release
};

// Whether a machine that says this of itself works with the server: it is at most one
// release newer, and not older than the minimum.
// kUnsupported names both versions.
[[nodiscard]] Status may_work_together(const pb::Hello& hello, const Release& own);

}  // namespace muster::roles::server
