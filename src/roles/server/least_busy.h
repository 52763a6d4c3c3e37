#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <utility>

#include "roles/server/job_table.h"
#include "roles/server/leaving.h"

namespace muster::roles::server {

// The coordinator that has the fewest jobs, of those that stay; empty: there is none. One of
// release 1 is taken only if there is no newer one, and never if the job `needs_release_2`.
[[nodiscard]] inline std::string least_busy(const Nodes& nodes, const Standings& standings,
                                            const JobTable& jobs, bool needs_release_2 = false) {
  std::string best;
  std::pair<bool, size_t> least{true, SIZE_MAX};
  for (const std::string& machine : nodes.coordinators()) {
    const bool is_old = nodes.find(machine)->hello.release() < 2;
    const std::pair rank{is_old, jobs.led_by(machine)};
    if (rank >= least || (is_old && needs_release_2)) continue;
    if (takes_no_work(nodes, standings, machine)) continue;
    best = machine;
    least = rank;
  }
  return best;
}

}  // namespace muster::roles::server
