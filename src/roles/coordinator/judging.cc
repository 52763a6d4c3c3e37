#include "roles/coordinator/judging.h"

#include <algorithm>

#include "eval/metric.h"

namespace muster::roles::coordinator {
namespace {

// Workers of release 1 measure nothing. Against them alone, a vote is excused within its own
// measurement, up to this bound for float32, which is all that they compute in.
constexpr double kMaxUnconfirmedTolerance = 1e-2;

}  // namespace

Judgement judgement_of(const Item& item, const Vote& vote) {
  std::vector<const Vote*> votes = {&vote};
  for (const Vote& other : item.votes.all()) {
    if (other.machine != vote.machine) votes.push_back(&other);
  }
  // One of two voters may have lowered the tolerance that the item was settled with.
  const double of_three = votes.size() >= 3 ? tolerance_of(votes) : kMinTolerance;
  Judgement judgement{.tolerance = std::max(item.value.tolerance, of_three)};
  judgement.agrees = agree(item.value, vote, judgement.tolerance);
  if (judgement.agrees || item.votes_at_settling < 2) return judgement;

  const std::span<const Vote* const> others = std::span(votes).subspan(1);
  const bool none_measured =
      std::none_of(others.begin(), others.end(), [](const Vote* v) { return v->tolerance > 0; });
  const double own = none_measured ? std::min(vote.tolerance, kMaxUnconfirmedTolerance) : 0;
  const double excused = std::max(judgement.tolerance, own);
  judgement.is_outvoted = std::none_of(others.begin(), others.end(), [&](const Vote* other) {
    return agree(item.value, *other, judgement.tolerance) && agree(*other, vote, excused);
  });
  return judgement;
}

uint64_t choices_of(const eval::Item& item, const std::vector<pb::Response>& responses) {
  if (item.lengths.size() != responses.size()) return 0;  // It is not a multiple-choice item.
  std::vector<eval::Response> plain;
  plain.reserve(responses.size());
  for (const pb::Response& response : responses) {
    plain.push_back({response.loglikelihood(), response.is_greedy()});
  }
  const eval::Picks picks = eval::picks_of(item, plain);
  return uint64_t{picks.plain} << 32 | picks.per_length;
}

}  // namespace muster::roles::coordinator
