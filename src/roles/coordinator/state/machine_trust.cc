#include "roles/coordinator/state/machine_trust.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "wire/owner.h"

namespace muster::roles::coordinator {

void MachineTrust::set_researcher(const std::string& researcher) {
  researcher_ = owner_of("", researcher);
}

void MachineTrust::note_plain_answers(const pb::View& view) {
  for (const pb::Member& member : view.members()) plain_stores_.insert(member.machine());
  for (const pb::Member& joiner : view.joiners()) plain_stores_.insert(joiner.machine());
}

void MachineTrust::note_loan(const pb::Loan& loan, const std::string& owner) {
  Known& known = known_[loan.machine()];
  known.is_vouched_for = loan.trusted();
  known.reads_answers |= loan.reads_answers();
  known.gives_logprobs = loan.gives_logprobs();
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

bool MachineTrust::gives_logprobs(const std::string& name) const {
  const auto found = known_.find(name);
  return found != known_.end() && found->second.gives_logprobs;
}

bool MachineTrust::reads_answers(const std::string& name) const {
  const auto found = known_.find(name);
  return (found != known_.end() && found->second.reads_answers) || holds_plain_answers(name);
}

bool MachineTrust::is_weak_checker(const std::string& name) const {
  const auto found = known_.find(name);
  return found != known_.end() && !found->second.gives_logprobs && !found->second.is_vouched_for;
}

bool MachineTrust::is_trusted_or_own(const std::string& name) const {
  const auto found = known_.find(name);
  return found != known_.end() && (found->second.is_vouched_for || found->second.is_own);
}

}  // namespace muster::roles::coordinator
