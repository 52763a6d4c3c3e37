#include "roles/coordinator/reuse.h"

#include <algorithm>
#include <set>
#include <string>

#include "roles/stored_answers.h"

namespace muster::roles::coordinator {
namespace {

// How many of the earlier votes count under the rules; 0 if a voter is quarantined.
size_t reusable_votes(const pb::ItemResult& result, const ReuseRules& rules,
                      const Standings& standings) {
  // The run's own answer was settled by the owners that the pool had then, like an adopted record.
  const bool by_owner = rules.are_owners_hosts || (rules.distinct_owners && !is_own_answer(result));
  std::set<std::string> voters;
  for (const pb::ItemVote& vote : result.votes()) {
    if (standings.is_quarantined(vote.machine())) return 0;
    voters.insert(by_owner ? vote.owner() : vote.machine());
  }
  if (result.segment_votes() == 0) return voters.size();
  return by_owner ? result.segment_owners() : result.segment_votes();
}

}  // namespace

Reused reuse_answers(ReusableAnswers answers, const ReuseRules& rules, const Standings& standings,
                     Items& items) {
  Reused reused;
  while (const auto answer = answers.take()) {
    const auto& [index, result] = *answer;
    if (index >= items.size() || result.request_digest() != items[index].digest()) continue;
    const Item& item = items[index];
    const size_t votes = reusable_votes(result, rules, standings);
    for (const pb::ItemVote& vote : result.dissent()) {
      if (is_own_answer(result)) reused.outvoted.insert(vote.machine());
      // Only an answer with one vote comes along with open votes.
      const bool has_one_vote = result.votes_size() < 2 || result.segment_votes() == 1;
      if (vote.contested() && has_one_vote && item.is_open())
        items.add_objector(index, vote.machine());
    }
    const bool was_replied = items.can_grow() && is_own_answer(result);
    const bool is_enough = votes >= std::max<size_t>(rules.votes, 1) &&
                           (votes > 1 || was_replied || !item.votes.count().is_contradicted);
    const bool is_taken = is_enough && result.responses_size() == item.request_count() &&
                          item.is_open() && !rules.is_adopted(item);
    if (votes > 1 && (is_taken || is_own_answer(result)) &&
        std::ranges::any_of(result.dissent(), &pb::ItemVote::contested))
      items.note_won_by_one_owner(index);
    if (!is_taken) continue;
    Vote value;
    value.numeric_class = result.votes(0).numeric_class();
    value.responses = {result.responses().begin(), result.responses().end()};
    value.tolerance = result.tolerance();
    value.is_reused = !is_own_answer(result);
    items.reuse(index, std::move(value), votes);
    ++reused.items;
  }
  return reused;
}

}  // namespace muster::roles::coordinator
