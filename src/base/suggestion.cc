#include "base/suggestion.h"

#include <algorithm>
#include <string_view>

namespace muster {
namespace {

// Branches four ways per edit, which is cheap for the two edits that are allowed.
bool is_within_edits(std::string_view a, std::string_view b, int edits) {
  while (!a.empty() && !b.empty() && a.front() == b.front()) {
    a.remove_prefix(1);
    b.remove_prefix(1);
  }
  if (a.empty() || b.empty()) return a.size() + b.size() <= static_cast<size_t>(edits);
  if (edits == 0) return false;
  const bool is_swap = a.size() > 1 && b.size() > 1 && a[0] == b[1] && a[1] == b[0];
  return (is_swap && is_within_edits(a.substr(2), b.substr(2), edits - 1)) ||
         is_within_edits(a.substr(1), b.substr(1), edits - 1) ||
         is_within_edits(a.substr(1), b, edits - 1) || is_within_edits(a, b.substr(1), edits - 1);
}

}  // namespace

std::string suggest(const std::string& typed, const std::vector<std::string>& names) {
  const auto begins_with_it = [&](const std::string& name) { return name.starts_with(typed); };
  if (std::ranges::count_if(names, begins_with_it) == 1) {
    return *std::ranges::find_if(names, begins_with_it);
  }
  const int max_edits = typed.size() <= 4 ? 1 : 2;
  for (int edits = 1; edits <= max_edits; ++edits) {
    for (const std::string& name : names) {
      if (is_within_edits(typed, name, edits)) return name;
    }
  }
  return "";
}

}  // namespace muster
