#pragma once

#include <cstdint>
#include <set>
#include <string>

#include "roles/coordinator/state/items.h"
#include "roles/coordinator/state/leases.h"
#include "roles/coordinator/state/machines.h"
#include "roles/coordinator/state/owners.h"
#include "roles/coordinator/state/standings.h"

namespace muster::roles::coordinator {

// Whose answer needs no second vote: nobody's, a proven machine's (--redundancy auto), or that of a
// machine that an operator trusts (--redundancy trusted).
enum class LoneVoters : uint8_t { kNone, kProven, kTrusted };

// What the decisions about a job look at: the same situation, the same answer. Valid while the
// parts are.
struct Situation {
  const Items& items;
  const Leases& leases;
  const Machines& machines;
  const Owners& owners;
  const Standings& standings;
  LoneVoters lone_voters = LoneVoters::kNone;

  // The machines that are at the item.
  [[nodiscard]] const std::set<std::string>& holders(const Item& item) const {
    return leases.holders(item.index());
  }
  // The machine's answers may be values.
  [[nodiscard]] bool is_reference(const std::string& machine) const {
    const std::string* its_class = machines.class_of(machine);
    return its_class != nullptr && items.rules().may_give(*its_class);
  }
  // The same, or no class is committed yet, so that its own may be.
  [[nodiscard]] bool may_be_reference(const std::string& machine) const {
    return items.rules().classes.empty() || is_reference(machine);
  }
  // A charge in this job ends either kind of right.
  [[nodiscard]] bool may_answer_alone(const std::string& machine) const {
    if (lone_voters == LoneVoters::kProven) return standings.is_trusted(machine);
    return lone_voters == LoneVoters::kTrusted && machines.trust.listed().contains(machine) &&
           !standings.is_doubted(machine);
  }
};

}  // namespace muster::roles::coordinator
