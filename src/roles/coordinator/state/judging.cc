#include "roles/coordinator/state/judging.h"

#include <algorithm>

#include "eval/metric.h"
#include "roles/coordinator/state/drafts.h"

namespace muster::roles::coordinator {
namespace {

// An engine need not measure its tolerance. Against such votes alone, a vote is excused within its
// own measurement, up to this bound for float32.
constexpr double kMaxUnconfirmedTolerance = 1e-2;

// Whether a vote for other tokens than the settled ones cannot be explained by a near tie.
bool is_refuted_text(const Item& item, const Vote& vote, std::span<const Vote* const> others,
                     double tolerance) {
  std::vector<const Vote*> supporters;
  for (const Vote* other : others) {
    if (agree(item.value, *other, tolerance)) supporters.push_back(other);
  }
  if (supporters.size() < item.votes_at_settling) return false;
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

Judgement compare_with_value(const Item& item, const Vote& vote) {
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
  if (item.generates() && is_same_model(item.value, vote) &&
      vote.text != tokens_hash(item.value.responses.whole().front())) {
    judgement.is_outvoted = is_refuted_text(item, vote, others, judgement.tolerance);
    return judgement;
  }
  const bool none_measured =
      std::none_of(others.begin(), others.end(), [](const Vote* v) { return v->tolerance > 0; });
  const double own = none_measured ? std::min(vote.tolerance, kMaxUnconfirmedTolerance) : 0;
  const double excused = std::max(judgement.tolerance, own);
  judgement.is_outvoted = std::none_of(others.begin(), others.end(), [&](const Vote* other) {
    return agree(item.value, *other, judgement.tolerance) && agree(*other, vote, excused);
  });
  return judgement;
}

// No third vote limits the tolerance, so either machine's measurement excuses a difference.
bool contradicts(const Item& item, const Vote& vote, const Vote& other) {
  if (item.generates() && is_same_model(other, vote)) {
    const uint64_t text = tokens_hash(other.responses.whole().front());
    if (vote.text != text) return vote.refuted(text) || other.refuted(vote.text);
  }
  return !agree(other, vote, std::max({kMinTolerance, other.tolerance, vote.tolerance}));
}

bool contradicts_only_vote(const Item& item, const Vote& vote) {
  const auto only = std::ranges::find(item.votes.all(), item.value.digest, &Vote::digest);
  return contradicts(item, vote, only == item.votes.all().end() ? item.value : *only);
}

}  // namespace

bool contradicts_a_vote(const Item& item, const Vote& vote) {
  return std::ranges::any_of(item.votes.all(), [&](const Vote& other) {
    return other.machine != vote.machine && contradicts(item, vote, other);
  });
}

Judgement judgement_of(const Item& item, const Vote& vote) {
  Judgement judgement = compare_with_value(item, vote);
  if (!judgement.agrees && item.votes_at_settling == 1)
    judgement.is_contested = contradicts_only_vote(item, vote);
  if (!judgement.is_outvoted) return judgement;
  std::set<std::string> owners;
  for (const Vote& other : item.votes.all()) {
    if (agree(item.value, other, judgement.tolerance)) owners.insert(other.owner);
  }
  judgement.is_contested = owners.size() == 1 && !owners.contains(vote.owner);
  judgement.is_outvoted = !judgement.is_contested;
  judgement.is_charged = judgement.is_outvoted && !vote.is_reused &&
                         std::ranges::none_of(item.votes.all(), &Vote::has_shared_numbers);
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
