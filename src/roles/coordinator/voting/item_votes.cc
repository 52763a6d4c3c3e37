#include "roles/coordinator/voting/item_votes.h"

#include <algorithm>
#include <set>
#include <string_view>
#include <utility>

namespace muster::roles::coordinator {

ItemVotes::Added ItemVotes::add(Vote vote) {
  for (Vote& known : ballot_.votes) {
    if (known.machine != vote.machine || known.is_reused != vote.is_reused) continue;
    if (known.digest != vote.digest && known.turn != vote.turn) continue;
    // The record of a stored vote has its real turn.
    known.turn = std::max(known.turn, vote.turn);
    return Added::kRepeat;
  }
  if (!has_room_for(vote.machine)) return Added::kTooMany;
  std::erase(asked_again_, vote.machine);
  ballot_.votes.push_back(std::move(vote));
  return Added::kNew;
}

bool ItemVotes::has_room_for(const std::string& machine) const {
  if (ballot_.votes.size() < std::min(kMaxVoters, kMaxVotesOfMachine)) return true;
  std::set<std::string_view> voters = {machine};
  size_t own = 0;
  for (const Vote& vote : ballot_.votes) {
    if (!ballot_.distrusted.contains(vote.machine)) voters.insert(vote.machine);
    own += vote.machine == machine && !vote.is_reused ? 1 : 0;
  }
  return voters.size() <= kMaxVoters && own < kMaxVotesOfMachine;
}

bool ItemVotes::distrust(const std::string& machine) {
  std::erase(asked_again_, machine);
  return ballot_.distrusted.insert(machine).second &&
         (ballot_.objectors.contains(machine) ||
          std::ranges::count(ballot_.votes, machine, &Vote::machine) > 0);
}

void ItemVotes::recount(const VotingRules& rules, Settlement settled) {
  const Decision decision = decide(ballot_, rules, settled);
  count_ = static_cast<const VoteCount&>(decision);
  standing_ = static_cast<uint32_t>(decision.standing.size());
  repaired_ = static_cast<uint32_t>(decision.repaired.size());
  if (standing_ == 0) return;
  std::vector<const Vote*> order = decision.standing;
  leading_ =
      static_cast<uint32_t>(std::ranges::find(order, decision.supporters.front()) - order.begin());
  order.insert(order.end(), decision.repaired.begin(), decision.repaired.end());
  for (const Vote& vote : ballot_.votes) {
    if (std::ranges::count(order, &vote) == 0) order.push_back(&vote);
  }
  if (std::ranges::is_sorted(order)) return;
  std::vector<Vote> votes;
  votes.reserve(order.size());
  for (const Vote* vote : order)
    votes.push_back(std::move(ballot_.votes[static_cast<size_t>(vote - ballot_.votes.data())]));
  ballot_.votes = std::move(votes);
}

const Vote* ItemVotes::find(const std::string& machine) const {
  const std::span<const Vote> votes = all();
  const auto found = std::ranges::find(votes, machine, &Vote::machine);
  return found == votes.end() ? nullptr : &*found;
}

bool ItemVotes::has_owner(const std::string& owner) const {
  return std::ranges::count(all(), owner, &Vote::owner) > 0;
}

// Otherwise one stored mistake could deadlock the item in every later run.
bool ItemVotes::may_replace(const Vote& vote) const {
  return (vote.is_reused && disputed()) || std::ranges::count(asked_again_, vote.machine) > 0;
}

bool ItemVotes::has(const std::string& machine) const {
  const Vote* vote = find(machine);
  return (vote != nullptr && !may_replace(*vote)) || ballot_.distrusted.contains(machine) ||
         !has_room_for(machine);
}

size_t ItemVotes::final_votes() const {
  return static_cast<size_t>(
      std::ranges::count_if(all(), [this](const Vote& vote) { return !may_replace(vote); }));
}

bool ItemVotes::is_repaired(const std::string& machine) const {
  const auto repaired = std::span(ballot_.votes).subspan(standing_, repaired_);
  return std::ranges::count(repaired, machine, &Vote::machine) > 0;
}

}  // namespace muster::roles::coordinator
