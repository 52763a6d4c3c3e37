#include "roles/coordinator/voting/votes.h"

#include <algorithm>
#include <cmath>
#include <cstdio>
#include <tuple>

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

}  // namespace

bool Vote::precedes(const Vote& other) const {
  return std::tie(other.is_reused, turn, digest) < std::tie(is_reused, other.turn, other.digest);
}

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

uint64_t tokens_hash(const pb::Response& response) {
  pb::Draft draft;
  *draft.mutable_token_ids() = response.token_ids();
  const Digest digest = sha256(draft.SerializeAsString());
  uint64_t hash = 0;
  for (const char byte : digest.view().substr(0, sizeof hash)) {
    hash = hash << 8 | static_cast<unsigned char>(byte);
  }
  return hash;
}

uint64_t text_of(const Vote& vote) {
  if (vote.text != 0 || vote.responses.empty() || !is_generation(vote.responses.front()))
    return vote.text;
  return tokens_hash(vote.responses.whole().front());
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

bool contradicts(const Vote& a, const Vote& b, double tolerance) {
  const uint64_t of_a = text_of(a), of_b = text_of(b);
  if (of_a != of_b && is_same_model(a, b)) return a.refuted(of_b) || b.refuted(of_a);
  return !agree(a, b, tolerance);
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

}  // namespace muster::roles::coordinator
