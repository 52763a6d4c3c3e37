#pragma once

#include <cstddef>
#include <vector>

#include "roles/coordinator/state/items.h"
#include "roles/coordinator/state/standings.h"

namespace muster::roles::coordinator {

// What this job would demand of votes that it collected itself.
struct ReuseRules {
  size_t votes = 2;
  bool distinct_owners = false;
};

// Settles each open item whose earlier answer meets the rules and has no quarantined voter.
// Returns how many it settled.
size_t reuse_answers(ReusableAnswers answers, const ReuseRules& rules, const Standings& standings,
                     Items& items);

}  // namespace muster::roles::coordinator
