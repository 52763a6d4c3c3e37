#include "roles/coordinator/voting/votes.h"

#include <algorithm>
#include <cmath>
#include <cstdio>

#include "base/check.h"
#include "roles/coordinator/voting/list_votes.h"
#include "wire/generation_limits.h"

namespace muster::roles::coordinator {
namespace {

bool is_generation(const pb::Response& response) { return response.token_ids_size() > 0; }

bool has_same_tokens(const pb::Response& a, const pb::Response& b) {
  return a.tokens() == b.tokens() && a.text() == b.text() && !first_different_token(a, b);
}

// A value that was stored before release 3 has neither an ending nor single log-probabilities.
bool has_same_ending(const pb::Response& a, const pb::Response& b) {
  const bool is_older = a.logprobs().empty() || b.logprobs().empty();
  return (is_older || a.ending() == b.ending()) && a.continues() == b.continues() &&
         a.text_offset() == b.text_offset() && a.filled_context() == b.filled_context() &&
         a.has_answer_offset() == b.has_answer_offset() && a.answer_offset() == b.answer_offset();
}

// Summed over the tokens that both report, in nats.
double logprob_distance(const pb::Response& a, const pb::Response& b) {
  double sum = 0;
  for (int i = 0; i < std::min(a.logprobs_size(), b.logprobs_size()); ++i) {
    sum += std::fabs(static_cast<double>(a.logprobs(i)) - static_cast<double>(b.logprobs(i)));
  }
  return sum;
}

// The sum of a long text can be guessed within its tolerance. Single values cannot.
bool has_close_logprobs(const pb::Response& a, const pb::Response& b, double tolerance) {
  if (list_distance(a.token_lists(), b.token_lists()) > allowed_list_distance(tolerance))
    return false;
  const double per_token =
      std::max(TextCheck::kDifferencePerToken * tolerance, TextCheck::kMinNatsPerToken);
  return logprob_distance(a, b) <= TextCheck::kBaseDifference * tolerance +
                                       per_token * std::min(a.logprobs_size(), b.logprobs_size());
}

bool agree_nearly(const pb::Response& a, const pb::Response& b, double tolerance) {
  if (!has_same_tokens(a, b) || !has_same_ending(a, b) || !has_close_logprobs(a, b, tolerance))
    return false;
  const double allowed = allowed_difference(a, tolerance);
  const bool near = std::fabs(a.loglikelihood() - b.loglikelihood()) <= allowed;
  const bool tied = std::max(a.margin(), b.margin()) <= allowed;  // By both, else one could say so.
  return near && (is_generation(a) || a.is_greedy() == b.is_greedy() || tied);
}

bool agree_exactly(const pb::Response& a, const pb::Response& b) {
  if (a.token_lists() != b.token_lists()) return false;
  if (!has_same_ending(a, b) || logprob_distance(a, b) > 0) return false;
  return has_same_tokens(a, b) && a.loglikelihood() == b.loglikelihood() &&
         (is_generation(a) || (a.is_greedy() == b.is_greedy() && a.margin() == b.margin()));
}

std::string generation_difference(const pb::Response& odd, const pb::Response& others) {
  if (const auto token = first_different_token(odd, others)) {
    return "its text differs from token " + std::to_string(*token) + " on";
  }
  if (odd.text() != others.text()) return "its text does not match its tokens";
  if (!has_same_ending(odd, others)) return "the same text with another ending";
  char text[128];
  if (const double distance = logprob_distance(odd, others);
      distance > std::fabs(odd.loglikelihood() - others.loglikelihood())) {
    std::snprintf(text, sizeof text,
                  "the same text with log-probabilities that differ by %.3g per token",
                  distance / odd.logprobs_size());
    return text;
  }
  std::snprintf(text, sizeof text, "the same text with log-likelihood %.9g, others %.9g",
                odd.loglikelihood(), others.loglikelihood());
  return text;
}

std::string list_difference(const pb::Response& odd, const pb::Response& others) {
  const double distance = list_distance(odd.token_lists(), others.token_lists());
  if (std::isinf(distance)) return "token lists of another text";
  char text[128];
  std::snprintf(text, sizeof text,
                "token lists that differ by %.3g nats; log-likelihood %.9g, others %.9g", distance,
                odd.loglikelihood(), others.loglikelihood());
  return text;
}

std::set<std::string> owners_of(const ItemVotes::Candidate& votes) {
  std::set<std::string> owners;
  for (const Vote* vote : votes) owners.insert(vote->owner);
  return owners;
}

// How many of them have a vote that `counts`. Votes are few: each is held against those before it.
size_t count_owners(
    const std::vector<const Vote*>& votes,
    bool (*counts)(const Vote*) = [](const Vote*) { return true; }) {
  size_t owners = 0;
  for (auto vote = votes.begin(); vote != votes.end(); ++vote) {
    const auto is_his = [&](const Vote* one) {
      return counts(one) && one->owner == (*vote)->owner;
    };
    owners += counts(*vote) && std::none_of(votes.begin(), vote, is_his) ? 1 : 0;
  }
  return owners;
}

}  // namespace

bool Vote::took_draft() const {
  return std::find(drafts.begin(), drafts.end(), text) != drafts.end();
}

bool Vote::rejected(uint64_t other_text) const {
  const auto taken = std::find(drafts.begin(), drafts.end(), text);
  return std::find(drafts.begin(), taken, other_text) != taken;
}

bool Vote::refuted(uint64_t other_text) const {
  const auto& repairable = responses.front().repairable();
  return rejected(other_text) &&
         std::none_of(repairable.begin(), repairable.end(),
                      [&](uint32_t i) { return i < drafts.size() && drafts[i] == other_text; });
}

bool is_same_model(const Vote& a, const Vote& b) {
  const bool both_say = !a.model_digest.empty() && !b.model_digest.empty();
  return !both_say || a.model_digest == b.model_digest;
}

bool is_approximate(const std::string& numeric_class) {
  return numeric_class.starts_with("approximate");
}

bool agree(const Vote& a, const Vote& b, double tolerance) {
  if (!is_same_model(a, b)) return false;
  const bool exactly = a.numeric_class == b.numeric_class && !is_approximate(a.numeric_class);
  return a.responses.compare_with(b.responses, [&](const auto& ours, const auto& theirs) {
    return std::ranges::equal(ours, theirs, [&](const pb::Response& x, const pb::Response& y) {
      return exactly ? agree_exactly(x, y) : agree_nearly(x, y, tolerance);
    });
  });
}

std::optional<uint32_t> first_different_token(const pb::Response& a, const pb::Response& b) {
  const auto &x = a.token_ids(), &y = b.token_ids();
  const auto [in_x, in_y] = std::mismatch(x.begin(), x.end(), y.begin(), y.end());
  if (in_x == x.end() && in_y == y.end()) return std::nullopt;
  return static_cast<uint32_t>(in_x - x.begin());
}

Deviation deviation(const Vote& vote, const Vote& value, double tolerance) {
  const auto &a = vote.responses, &b = value.responses;
  const auto has_same_bits = [](const auto& x, const auto& y) {
    return std::ranges::equal(x, y, agree_exactly);
  };
  Deviation out{.same_bits = a.compare_with(b, has_same_bits)};
  const bool exactly =
      vote.numeric_class == value.numeric_class && !is_approximate(vote.numeric_class);
  for (size_t i = 0; i < std::min(a.size(), b.size()); ++i) {
    const double by = std::fabs(a[i].loglikelihood() - b[i].loglikelihood());
    if (i > 0 && by <= out.largest) continue;
    out.largest = by;
    out.allowed = exactly ? 0 : allowed_difference(b[i], tolerance);
  }
  return out;
}

bool VotingRules::may_give(const std::string& numeric_class) const {
  return std::find(classes.begin(), classes.end(), numeric_class) != classes.end();
}

std::string difference(const Vote& odd_vote, const Vote& other_votes) {
  if (!is_same_model(odd_vote, other_votes)) {
    return "it loaded different model files: SHA-256 " + odd_vote.model_digest.substr(0, 12) +
           ", others " + other_votes.model_digest.substr(0, 12);
  }
  const auto odd = odd_vote.responses.whole(), others = other_votes.responses.whole();
  if (odd.size() != others.size()) return "it returned a different number of answers";
  if (odd.size() == 1 && is_generation(odd[0])) return generation_difference(odd[0], others[0]);
  if (odd.size() == 1 && odd[0].token_lists() != others[0].token_lists())
    return list_difference(odd[0], others[0]);
  size_t most = 0;
  double largest = -1;
  for (size_t i = 0; i < odd.size(); ++i) {
    if (odd[i].tokens() != others[i].tokens()) {
      return "request " + std::to_string(i) + ": " + std::to_string(odd[i].tokens()) +
             " tokens, others " + std::to_string(others[i].tokens());
    }
    double by = std::fabs(odd[i].loglikelihood() - others[i].loglikelihood());
    if (odd[i].is_greedy() != others[i].is_greedy()) by += 1e-3;
    if (by > largest) {
      largest = by;
      most = i;
    }
  }
  if (largest == 0) return "the same log-likelihoods from different logits";
  // Nine digits can hide a difference in the last bits.
  const int digits = largest < 1e-8 * std::fabs(odd[most].loglikelihood()) ? 17 : 9;
  char text[128];
  std::snprintf(text, sizeof text, "request %zu: log-likelihood %.*g%s, others %.*g%s", most,
                digits, odd[most].loglikelihood(), odd[most].is_greedy() ? " greedy" : "", digits,
                others[most].loglikelihood(), others[most].is_greedy() ? " greedy" : "");
  return text;
}

ItemVotes::Added ItemVotes::add(Vote vote, const VotingRules& rules) {
  if (machines_.contains(vote.machine)) return Added::kRepeat;
  const bool gives_a_value = lacks_candidate() && rules.may_give(vote.numeric_class);
  if (votes_.size() >= kMostKept && !gives_a_value) return Added::kTooMany;
  vote.arrival = arrivals_++;
  machines_.insert(vote.machine);
  const auto place = std::find_if(votes_.begin(), votes_.end(),
                                  [&](const Vote& v) { return v.digest > vote.digest; });
  votes_.insert(place, std::move(vote));
  recount(rules);
  return Added::kNew;
}

bool ItemVotes::distrust(const std::string& machine, const VotingRules& rules) {
  machines_.insert(machine);
  const auto before = votes_.size();
  std::erase_if(votes_, [&](const Vote& vote) { return vote.machine == machine; });
  if (votes_.size() == before) return false;
  recount(rules);
  return true;
}

void ItemVotes::withdraw(const std::string& machine, const VotingRules& rules) {
  distrust(machine, rules);
  machines_.erase(machine);
}

void ItemVotes::recount(const VotingRules& rules) {
  Candidate all;
  all.reserve(votes_.size());
  for (const Vote& vote : votes_) all.push_back(&vote);
  tolerance_ = tolerance_of(all);
  choices_must_match_ = !near_ties_accepted_ && (votes_.size() < 3 || has_pair_with_same_choices());
  most_owners_ = 0;
  for (const Vote& vote : votes_) {
    most_owners_ = std::max(most_owners_, count_owners(agreeing_with(vote)));
  }
  verdict_ = counted(rules);
}

void ItemVotes::accept_late(const VotingRules& rules) {
  for (Vote& vote : votes_) vote.is_late = false;
  recount(rules);
}

void ItemVotes::accept_near_ties(const VotingRules& rules) {
  near_ties_accepted_ = true;
  recount(rules);
}

bool ItemVotes::has_pair_with_same_choices() const {
  for (auto a = votes_.begin(); a != votes_.end(); ++a) {
    for (auto b = votes_.begin(); b != a; ++b) {
      if (a->choices == b->choices && agree(*a, *b, tolerance_)) return true;
    }
  }
  return false;
}

const Vote* ItemVotes::find(const std::string& machine) const {
  const auto found = std::find_if(votes_.begin(), votes_.end(),
                                  [&](const Vote& vote) { return vote.machine == machine; });
  return found == votes_.end() ? nullptr : &*found;
}

bool ItemVotes::has_reused(const std::string& machine) const {
  const Vote* vote = find(machine);
  return vote != nullptr && vote->is_reused;
}

bool ItemVotes::has_owner(const std::string& owner) const {
  return std::any_of(votes_.begin(), votes_.end(),
                     [&](const Vote& vote) { return vote.owner == owner; });
}

size_t ItemVotes::count(const Candidate& votes, const VotingRules& rules) const {
  const auto is_in_time = [](const Vote* vote) { return !vote->is_late; };
  const bool by_owner = rules.distinct_owners || count_owners(votes) < most_owners_;
  if (by_owner) return count_owners(votes, is_in_time);
  return static_cast<size_t>(std::count_if(votes.begin(), votes.end(), is_in_time));
}

ItemVotes::Candidate ItemVotes::agreeing_with(const Vote& candidate) const {
  Candidate with;
  with.reserve(votes_.size());
  with.push_back(&candidate);
  for (const Vote& vote : votes_) {
    if (&vote == &candidate || (choices_must_match_ && vote.choices != candidate.choices)) continue;
    if (agree(candidate, vote, tolerance_)) with.push_back(&vote);
  }
  return with;
}

std::set<std::set<std::string>> ItemVotes::leading_owners() const {
  size_t most = 0;
  std::set<std::set<std::string>> leading;
  for (const Vote& vote : votes_) {
    const Candidate with = agreeing_with(vote);
    if (with.size() < most) continue;
    if (with.size() > most) leading.clear();
    most = with.size();
    leading.insert(owners_of(with));
  }
  return leading;
}

std::string ItemVotes::leading_class(const VotingRules& rules) const {
  std::string leading;
  size_t most = 0;
  for (const Vote& vote : votes_) {
    const size_t votes = count(agreeing_with(vote), rules);
    if (votes < most || (votes == most && !leading.empty() && vote.numeric_class >= leading)) {
      continue;
    }
    most = votes;
    leading = vote.numeric_class;
  }
  return leading;
}

ItemVotes::Verdict ItemVotes::counted(const VotingRules& rules) const {
  Verdict verdict;
  size_t of_candidates = 0, of_all = 0, most_together = 0;
  for (const Vote& vote : votes_) {
    const Candidate with = agreeing_with(vote);
    const size_t votes = count(with, rules);
    of_all = std::max(of_all, votes);
    most_together = std::max(most_together, with.size());
    if (!rules.may_give(vote.numeric_class)) continue;
    verdict.lacks_candidate = false;
    of_candidates = std::max(of_candidates, votes);
  }
  verdict.support = verdict.lacks_candidate ? of_all : of_candidates;
  verdict.outvotes_candidates = !verdict.lacks_candidate && of_all > of_candidates;
  verdict.disputed = most_together < votes_.size();
  return verdict;
}

void ItemVotes::check(const VotingRules& rules) const {
  MUSTER_CHECK(counted(rules) == verdict_);
  for (const Vote& vote : votes_) MUSTER_CHECK(machines_.contains(vote.machine));
}

std::optional<ItemVotes::Candidate> ItemVotes::settled_by(size_t enough,
                                                          const VotingRules& rules) const {
  for (const std::string& numeric_class : rules.classes) {
    Candidate best;
    for (const Vote& vote : votes_) {
      if (vote.numeric_class != numeric_class) continue;
      Candidate with = agreeing_with(vote);
      if (count(with, rules) > count(best, rules)) best = std::move(with);
    }
    if (!best.empty() && count(best, rules) >= enough) return best;
  }
  return std::nullopt;
}

size_t ItemVotes::wanted(size_t enough) const {
  const size_t more = enough > verdict_.support ? enough - verdict_.support : 0;
  return lacks_candidate() ? std::max<size_t>(1, more) : more;
}

}  // namespace muster::roles::coordinator
