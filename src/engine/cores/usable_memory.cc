#include "engine/cores/usable_memory.h"

#include <unistd.h>

#include <algorithm>
#include <cstdlib>
#include <sstream>
#include <string>

#include "engine/cores/usable_cores.h"

namespace muster::engine {
namespace {

// A container sees its own cgroup at the top of the hierarchy, so the top is read as well.
uint64_t smallest_memory_limit(const Path& hierarchy, Path group, const char* file) {
  uint64_t smallest = UINT64_MAX;
  for (group = group.relative_path();; group = group.parent_path()) {
    std::istringstream text(kernel_text(hierarchy / group / file));
    if (uint64_t limit = 0; text >> limit) smallest = std::min(smallest, limit);  // Or "max".
    if (group.empty()) return smallest;
  }
}

}  // namespace

uint64_t memory_within(uint64_t physical_bytes, std::string_view cgroups, const Path& root) {
  uint64_t usable = physical_bytes;
  std::istringstream lines{std::string(cgroups)};
  for (std::string line; std::getline(lines, line);) {  // "0::/lab/jobs", "7:memory:/lab/jobs"
    const size_t first = line.find(':'), second = line.find(':', first + 1);
    if (first == std::string::npos || second == std::string::npos) continue;
    const std::string controllers = line.substr(first + 1, second - first - 1);
    const Path group = line.substr(second + 1);
    if (controllers.empty()) {
      usable = std::min(usable, smallest_memory_limit(root, group, "memory.max"));
    } else if (("," + controllers + ",").find(",memory,") != std::string::npos) {
      usable = std::min(usable,
                        smallest_memory_limit(root / controllers, group, "memory.limit_in_bytes"));
    }
  }
  return usable;
}

uint64_t usable_memory() {
  const long pages = ::sysconf(_SC_PHYS_PAGES), page_bytes = ::sysconf(_SC_PAGESIZE);
  if (pages <= 0 || page_bytes <= 0) return 0;
  uint64_t bytes = static_cast<uint64_t>(pages) * static_cast<uint64_t>(page_bytes);
  if (const char* text = std::getenv("MUSTER_ENGINE_MEMORY")) {
    const uint64_t lent = std::strtoull(text, nullptr, 10);
    if (lent > 0) bytes = std::min(bytes, lent);
  }
  return memory_within(bytes, kernel_text("/proc/self/cgroup"), "/sys/fs/cgroup");
}

}  // namespace muster::engine
