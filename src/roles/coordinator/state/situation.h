#pragma once

#include <algorithm>
#include <set>
#include <string>

#include "roles/coordinator/state/items.h"
#include "roles/coordinator/state/leases.h"
#include "roles/coordinator/state/machines.h"
#include "roles/coordinator/state/owners.h"
#include "roles/coordinator/state/standings.h"

namespace muster::roles::coordinator {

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
  // A machine that was released and has not answered since is still retried, but holds up no wait.
  // The retries of two such machines could overlap for ever.
  [[nodiscard]] bool may_answer(const std::string& machine) const {
    return !machines.backoffs().has(machine);
  }
  [[nodiscard]] bool expects_answer(const Item& item) const {
    return std::ranges::any_of(holders(item),
                               [this](const auto& name) { return may_answer(name); });
  }
  // The job will wait for this machine's checks, which must not queue behind much other work.
  [[nodiscard]] bool is_awaited_checker(const std::string& machine) const {
    return lone_voters == LoneVoters::kTrusted && !machines.trust.listed().empty() &&
           !machines.trust.listed().contains(machine);
  }
  // A charge in this job ends either kind of right.
  [[nodiscard]] bool may_answer_alone(const std::string& machine) const {
    if (lone_voters == LoneVoters::kProven) return standings.is_trusted(machine);
    return lone_voters == LoneVoters::kTrusted && machines.trust.listed().contains(machine) &&
           !standings.is_doubted(machine);
  }
};

}  // namespace muster::roles::coordinator
