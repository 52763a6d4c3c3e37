#include "roles/coordinator/state/machine_trust.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "wire/owner.h"

namespace muster::roles::coordinator {

void MachineTrust::set_researcher(const std::string& researcher) {
  researcher_ = owner_of("", researcher);
}

void MachineTrust::note_loan(const pb::Loan& loan, const std::string& owner) {
  Known& known = known_[loan.machine()];
  known.is_vouched_for = loan.trusted();
  known.is_own = owner == researcher_;
}

std::vector<std::string> MachineTrust::set_listed(std::set<std::string> machines) {
  std::vector<std::string> changed;
  std::ranges::set_symmetric_difference(listed_, machines, std::back_inserter(changed));
  listed_ = std::move(machines);
  return changed;
}

bool MachineTrust::is_vouched_for(const std::string& name) const {
  const auto found = known_.find(name);
  return found != known_.end() && found->second.is_vouched_for;
}

bool MachineTrust::is_trusted_or_own(const std::string& name) const {
  const auto found = known_.find(name);
  return found != known_.end() && (found->second.is_vouched_for || found->second.is_own);
}

}  // namespace muster::roles::coordinator
