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
// support the job, and those with the most features come first.
[[nodiscard]] inline std::string least_busy(const Nodes& nodes, const Standings& standings,
                                            const JobTable& jobs, const wire::Needs& needs = {}) {
  std::string best;
  std::pair<size_t, size_t> least{SIZE_MAX, SIZE_MAX};
  wire::Needs everything;
  for (const int feature : wire::own_capabilities().features())
    everything.features.set(static_cast<size_t>(feature));
  everything.features.reset(pb::FEATURE_LM_EVAL);  // It matters only to the jobs that need it.
  for (const std::string& machine : nodes.coordinators()) {
    const pb::Capabilities& capabilities = nodes.find(machine)->hello.capabilities();
    const std::pair rank{wire::unmet(capabilities, everything).features.count(),
                         jobs.led_by(machine)};
    if (rank >= least || !wire::supports(capabilities, needs)) continue;
    if (takes_no_work(nodes, standings, machine)) continue;
    best = machine;
    least = rank;
  }
  return best;
}

}  // namespace muster::roles::server
