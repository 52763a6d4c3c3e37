#pragma once

#include <cstdint>
#include <set>
#include <string>

#include "base/time.h"

namespace muster::roles::worker {

// What a worker does, and has done since it started, for its machine's owner. Nothing in the pool
// is decided by it.
struct Activity {
  std::string job;    // Empty: the machine is not lent.
  std::string model;  // Of that job.
  bool is_loading = false;
  bool is_paused = false;
  int64_t paused_until_ms = 0;  // As in pb::MachineRow.

  uint64_t answers = 0;
  Duration computed{};                     // While the engine had items.
  std::set<std::string> hub_repositories;  // That it has loaded or prefetched.
};

}  // namespace muster::roles::worker
