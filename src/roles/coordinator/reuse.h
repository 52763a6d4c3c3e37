#pragma once

#include <cstddef>
#include <functional>
#include <set>
#include <string>

#include "roles/coordinator/state/items.h"
#include "roles/coordinator/state/standings.h"

namespace muster::roles::coordinator {

// What this job would demand of votes that it collected itself.
struct ReuseRules {
  size_t votes = 2;
  bool distinct_owners = false;
  bool are_owners_hosts = false;  // As in results/job_result.h.
  // Whether the run's own records settle the item, which then keeps their votes.
  std::function<bool(const Item&)> is_adopted = [](const Item&) { return false; };
};

struct Reused {
  size_t items = 0;
  std::set<std::string> outvoted;  // The machines that the run's own answers have outvoted.
};

// Settles each open item whose earlier answer meets the rules and has no quarantined voter. One
// vote is never enough for an item that is known to be contradicted.
Reused reuse_answers(ReusableAnswers answers, const ReuseRules& rules, const Standings& standings,
                     Items& items);

}  // namespace muster::roles::coordinator
