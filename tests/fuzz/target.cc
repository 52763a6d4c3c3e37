#include "target.h"

#include <cstdio>
#include <cstdlib>
#include <functional>
#include <map>

#include "base/check.h"

namespace muster::fuzz {
namespace {

std::map<std::string, Target, std::less<>>& targets_by_flag() {
  static std::map<std::string, Target, std::less<>> targets;
  return targets;
}

}  // namespace

Registration::Registration(std::string_view name, Target target) {
  const bool is_new = targets_by_flag().emplace("--target=" + std::string(name), target).second;
  MUSTER_CHECK(is_new);
}

const Target& select_target(std::string_view argument) {
  const auto found = targets_by_flag().find(argument);
  if (found != targets_by_flag().end()) return found->second;
  std::fputs("the first argument must be one of:\n", stderr);
  for (const auto& row : targets_by_flag()) std::fprintf(stderr, "  %s\n", row.first.c_str());
  std::exit(2);
}

}  // namespace muster::fuzz
