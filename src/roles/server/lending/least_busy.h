#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <string>
#include <utility>

#include "roles/server/state/job_table.h"
#include "roles/server/state/leaving.h"
#include "wire/model/capabilities.h"

namespace muster::roles::server {

// The coordinator that has the fewest jobs, of those that stay; empty: there is none. It must
// support the job, and those that have the bundled rows come first.
[[nodiscard]] inline std::string least_busy(const Nodes& nodes, const Standings& standings,
                                            const JobTable& jobs, const wire::Needs& needs = {}) {
  std::string best;
  std::pair<bool, size_t> least{true, SIZE_MAX};
  for (const std::string& machine : nodes.coordinators()) {
    const pb::Capabilities& capabilities = nodes.find(machine)->hello.capabilities();
    const std::pair rank{!wire::supports(capabilities, wire::needs_of(pb::FEATURE_BUNDLED_ROWS)),
                         jobs.led_by(machine)};
    if (rank >= least || !wire::supports(capabilities, needs)) continue;
    if (takes_no_work(nodes, standings, machine)) continue;
    best = machine;
    least = rank;
  }
  return best;
}

}  // namespace muster::roles::server
