#pragma once

#include <optional>
#include <string>

#include "base/rng.h"
#include "roles/coordinator/state/situation.h"

namespace muster::roles::coordinator {

// A lease for a machine that has nothing else to do: one lone answer, drawn at random from
// VoteDemand::spot_checks(). It has one item, so that the machine is soon free for work that the
// job waits for. None if the machine can check no such answer.
std::optional<Lease> spot_check_for(const Situation& situation, const std::string& machine,
                                    Instant now, Rng& rng);

}  // namespace muster::roles::coordinator
