#include "roles/coordinator/voting/judging.h"

#include <algorithm>
#include <set>

#include "eval/metric.h"

namespace muster::roles::coordinator {
namespace {

// An engine need not measure its tolerance. Against such votes alone, a vote is excused within its
// own measurement, up to this bound for float32.
constexpr double kMaxUnconfirmedTolerance = 1e-2;

// Whether a vote for other tokens than the settled ones cannot be explained by a near tie.
bool is_refuted_text(const Vote& vote, std::span<const Vote* const> others, const Vote& value,
                     size_t support, double tolerance) {
  std::vector<const Vote*> supporters;
  for (const Vote* other : others) {
    if (agree(value, *other, tolerance)) supporters.push_back(other);
  }
  if (supporters.size() < support) return false;
  // A dishonest draft can lie at the edge of the tolerance, where one honest engine accepts it and
  // another does not. The engine that accepts it reports that it would have chosen differently.
  const auto is_own_choice = [](const Vote* one) { return one->responses.front().is_greedy(); };
  const bool rejected_the_value = vote.refuted(supporters.front()->text) &&
                                  std::all_of(supporters.begin(), supporters.end(), is_own_choice);
  const bool was_rejected =
      (!vote.took_draft() || is_own_choice(&vote)) &&
      std::all_of(supporters.begin(), supporters.end(),
                  [&](const Vote* supporter) { return supporter->refuted(vote.text); });
  return rejected_the_value || was_rejected;
}

Judgement compare_with_value(const Vote& vote, std::span<const Vote* const> standing,
                             const Vote& value, size_t support) {
  std::vector<const Vote*> votes = {&vote};
  for (const Vote* other : standing) {
    if (other->machine != vote.machine) votes.push_back(other);
  }
  // One of two voters may have lowered the tolerance that the item was settled with.
  const double of_three = votes.size() >= 3 ? tolerance_of(votes) : kMinTolerance;
  Judgement judgement{.tolerance = std::max(value.tolerance, of_three)};
  judgement.agrees = agree(value, vote, judgement.tolerance);
  if (judgement.agrees || support < 2) return judgement;

  const std::span<const Vote* const> others = std::span(votes).subspan(1);
  if (is_same_model(value, vote) && text_of(vote) != text_of(value)) {
    judgement.is_outvoted = is_refuted_text(vote, others, value, support, judgement.tolerance);
    return judgement;
  }
  const bool none_measured =
      std::none_of(others.begin(), others.end(), [](const Vote* v) { return v->tolerance > 0; });
  const double own = none_measured ? std::min(vote.tolerance, kMaxUnconfirmedTolerance) : 0;
  const double excused = std::max(judgement.tolerance, own);
  judgement.is_outvoted = std::none_of(others.begin(), others.end(), [&](const Vote* other) {
    return agree(value, *other, judgement.tolerance) && agree(*other, vote, excused);
  });
  return judgement;
}

}  // namespace

Judgement judgement_of(const Vote& vote, std::span<const Vote* const> standing, const Vote& value,
                       size_t support) {
  Judgement judgement = compare_with_value(vote, standing, value, support);
  if (!judgement.agrees && support == 1) {
    const auto only = std::ranges::find(standing, value.digest, &Vote::digest);
    judgement.is_contested =
        contradicts(vote, only == standing.end() ? value : **only, tolerance_of(standing));
  }
  if (!judgement.is_outvoted) return judgement;
  std::set<std::string> owners;
  for (const Vote* other : standing) {
    if (agree(value, *other, judgement.tolerance)) owners.insert(other->owner);
  }
  judgement.is_contested = owners.size() == 1 && !owners.contains(vote.owner);
  judgement.is_outvoted = !judgement.is_contested;
  judgement.is_charged = judgement.is_outvoted && !vote.is_reused &&
                         std::ranges::none_of(standing, &Vote::has_shared_numbers);
  return judgement;
}

uint64_t choices_of(const eval::Item& item, const std::vector<pb::Response>& responses) {
  if (item.lengths.size() != responses.size() || responses.size() < 2)
    return 0;  // It is not a multiple-choice item.
  std::vector<eval::Response> plain;
  plain.reserve(responses.size());
  for (const pb::Response& response : responses) {
    plain.push_back({response.loglikelihood(), response.is_greedy()});
  }
  const eval::Picks picks = eval::picks_of(item, plain);
  return uint64_t{picks.plain} << 32 | picks.per_length;
}

}  // namespace muster::roles::coordinator
