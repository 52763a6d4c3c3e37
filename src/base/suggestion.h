#pragma once

#include <string>
#include <vector>

namespace muster {

// The name that `typed` most likely meant: the only one that begins with it, or else the nearest
// within two edits (one edit for up to four characters). An edit inserts, deletes or replaces a
// character, or swaps two neighbours. Empty if no name is that close.
std::string suggest(const std::string& typed, const std::vector<std::string>& names);

}  // namespace muster
