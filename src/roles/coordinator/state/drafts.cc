#include "roles/coordinator/state/drafts.h"

#include <algorithm>
#include <utility>

#include "wire/generation_limits.h"

namespace muster::roles::coordinator {

std::vector<const Vote*> drafts_for(const std::string& machine, const Item& item) {
  std::vector<const Vote*> others, drafts;
  for (const Vote& vote : item.votes.all()) {
    if (vote.machine != machine) others.push_back(&vote);
  }
  std::ranges::sort(others, [](const Vote* a, const Vote* b) { return a->precedes(*b); });
  for (const Vote* vote : others) {
    if (std::ranges::count(drafts, vote->text, &Vote::text) == 0) drafts.push_back(vote);
  }
  return drafts;
}

void describe_generation(const Item& item, uint64_t epoch, const pb::GrantTerms& terms,
                         Vote& vote) {
  vote.text = text_of(vote);
  vote.turn = {epoch, terms.lease()};
  for (const pb::GrantedDrafts& granted : terms.drafts()) {
    if (granted.item() != item.index()) continue;
    vote.drafts.assign(granted.hashes().begin(), granted.hashes().end());
  }
}

std::vector<std::string> voters_to_ask_again(const Item& item) {
  const std::span<const Vote> votes = item.votes.all();
  const auto is_further = [&](const Vote& vote) {
    return !vote.is_reused && std::ranges::count(votes, vote.digest, &Vote::digest) == 0;
  };
  const auto further = std::ranges::count_if(item.votes.ballot().votes, is_further);
  if (!item.generates() || !item.votes.disputed() || item.votes.has_asked_again() ||
      std::cmp_greater_equal(further, TextCheck::kMaxRepairs))
    return {};
  const Vote& latest = *drafts_for("", item).back();
  std::vector<std::string> machines;
  for (const Vote& vote : votes) {
    if (!is_same_model(vote, latest) || vote.refuted(latest.text)) return {};
    if (vote.text != latest.text) machines.push_back(vote.machine);
  }
  return machines;
}

}  // namespace muster::roles::coordinator
