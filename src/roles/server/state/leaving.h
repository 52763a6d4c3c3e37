#pragma once

#include <string>

#include "roles/server/state/nodes.h"
#include "roles/server/state/standings.h"

namespace muster::roles::server {

// Whether the machine is given nothing new, since it ends soon or an operator drains it: no lease,
// and no copy to keep. What it has it works off, and hands over.
[[nodiscard]] inline bool is_leaving(const Nodes& nodes, const Standings& standings,
                                     const std::string& machine) {
  return nodes.leaving().contains(machine) || standings.draining().contains(machine);
}

// A paused machine also gets no new work, but it keeps what it stores.
[[nodiscard]] inline bool takes_no_work(const Nodes& nodes, const Standings& standings,
                                        const std::string& machine) {
  return is_leaving(nodes, standings, machine) || standings.is_paused(machine);
}

// For when no coordinator takes a job: whether a pause is the reason.
[[nodiscard]] inline bool has_paused_coordinator(const Nodes& nodes, const Standings& standings) {
  for (const std::string& machine : nodes.coordinators()) {
    if (standings.is_paused(machine)) return true;
  }
  return false;
}

// By an operator, or it will be as soon as it holds nothing: nobody is to miss it.
[[nodiscard]] inline bool is_sent_away(const Standings& standings, const std::string& machine) {
  return standings.draining().contains(machine) || !standings.may_be_here(machine);
}

}  // namespace muster::roles::server
