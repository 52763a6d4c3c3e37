#include "roles/stored_answers.h"

#include <algorithm>

#include "base/digest.h"
#include "wire/results/item_marks.h"

namespace muster::roles {
namespace {

std::set<std::string> supporting_machines(const pb::ItemResult& item) {
  std::set<std::string> machines;
  for (const pb::ItemVote& vote : item.votes()) {
    if (supports_answer(vote)) machines.insert(vote.machine());
  }
  return machines;
}

// Whether `item` stands for nothing more than the votes that `own` already has. It is either
// reused, or adopted from records that lack some of those votes.
bool repeats_own_answer(const pb::ItemResult& item, const pb::ItemResult& own,
                        const std::set<std::string>& revoked) {
  const auto is_same = [](const pb::Response& a, const pb::Response& b) {
    return a.SerializeAsString() == b.SerializeAsString();
  };
  const auto is_revoked = [&](const std::string& machine) { return revoked.contains(machine); };
  if (!item.has_reused_from() && item.votes_size() >= own.votes_size()) return false;
  const std::set<std::string> voters = supporting_machines(own);
  return is_new_answer(own) && std::ranges::equal(item.responses(), own.responses(), is_same) &&
         voters.size() >= item.reused_from().votes() &&
         std::ranges::includes(voters, supporting_machines(item)) &&
         std::ranges::none_of(voters, is_revoked);
}

void restore_votes(const pb::ItemResult& own, pb::ItemResult& item) {
  constexpr uint32_t kOfVotes = wire::item_mark::kDisagreed | wire::item_mark::kTrustedAlone;
  item.clear_reused_from();
  item.set_marks(item.marks() | (own.marks() & kOfVotes));
  *item.mutable_votes() = own.votes();
  *item.mutable_first_votes() = own.first_votes();
  item.set_segment_votes(own.segment_votes());
  item.set_segment_owners(own.segment_owners());
}

}  // namespace

bool is_new_answer(const pb::ItemResult& item) {
  const auto is_new = [](const pb::ItemVote& vote) {
    return supports_answer(vote) && !vote.reused();
  };
  return wire::is_settled(item.marks()) && Digest::from_bytes(item.request_digest()).has_value() &&
         std::ranges::any_of(item.votes(), is_new);
}

pb::ItemResult reusable_part(const pb::ItemResult& item, bool is_own) {
  pb::ItemResult kept;
  for (const pb::ItemVote& vote : item.votes()) {
    if (vote.outvoted() || vote.charged()) {
      pb::ItemVote& dissenter = *kept.add_dissent();
      dissenter.set_machine(vote.machine());
      dissenter.set_contested(vote.contested());
    }
    if (!supports_answer(vote)) continue;
    pb::ItemVote& voter = *kept.add_votes();
    voter.set_reused(is_own && vote.reused());
    voter.set_machine(vote.machine());
    voter.set_owner(vote.owner());
    if (kept.votes_size() == 1 || !item.first_votes().empty())
      voter.set_numeric_class(vote.numeric_class());
  }
  if (is_own) kept.set_at_ms(std::max<int64_t>(1, item.at_ms()));
  kept.set_request_digest(item.request_digest());
  *kept.mutable_responses() = item.responses();
  *kept.mutable_first_votes() = item.first_votes();
  kept.set_tolerance(item.tolerance());
  kept.set_segment_votes(item.segment_votes());
  kept.set_segment_owners(item.segment_owners());
  return kept;
}

void keep_own_votes(const pb::ItemChunk& earlier, const std::set<std::string>& revoked,
                    pb::ItemChunk& chunk) {
  for (int i = 0; i < std::min(earlier.results_size(), chunk.results_size()); ++i) {
    const pb::ItemResult& own = earlier.results(i);
    pb::ItemResult& item = *chunk.mutable_results(i);
    if (own.request_digest() != item.request_digest()) continue;
    if (repeats_own_answer(item, own, revoked)) restore_votes(own, item);
  }
}

}  // namespace muster::roles
