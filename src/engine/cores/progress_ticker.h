#pragma once

#include <functional>
#include <thread>

namespace muster::engine {

// Calls `report` from another thread five times a second while it exists, for work that cannot
// report its own progress and may outlast a lease. The reports end after five minutes, so the lease
// of a hung engine still expires. `report` may be empty.
class ProgressTicker {
 public:
  explicit ProgressTicker(std::function<void()> report);

 private:
  std::jthread thread_;
};

}  // namespace muster::engine
