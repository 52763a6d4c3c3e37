#include "eval/statistics/divergence.h"

#include <algorithm>
#include <cmath>

#include "base/check.h"

namespace muster::eval {
namespace {

// If more of the bound comes from tokens that only one model lists, the estimate depends on draws
// that are too rare.
constexpr double kMaxUnsharedPart = 1.0 / 3;
// In nats per token, which is the last digit that is shown. A vocabulary's padding can give this.
constexpr double kNegligibleUnshared = 1e-5;
// Keeps the weight of a malformed list finite. An honest token is listed so rarely only by a chance
// of that size.
constexpr double kMinListingChance = 1e-9;

// p ln(p/q) - p + q, which is never negative and sums to the divergence.
double divergence_term(double log_p, double log_q) {
  const double p = std::exp(log_p);
  return std::max(0.0, p * (log_p - log_q) - p + std::exp(log_q));
}

// The probability that a token's key exceeds the threshold.
double listing_chance(double logprob, const TokenList& list) {
  constexpr double kCertain = 10;
  return std::max(kMinListingChance,
                  -std::expm1(-std::exp(std::min(kCertain, logprob - list.threshold))));
}

// The 97.5% quantile of Student's t, by its Cornish-Fisher series (Abramowitz and Stegun, 26.7.5).
// The error is 0.8% at two degrees of freedom, and less above.
double t_quantile_95(double freedom) {
  const double x = 1 / freedom;
  return 1.959964 + x * (2.372271 + x * (2.822499 + x * (2.555850 + x * 1.589534)));
}

}  // namespace

void DivergenceEstimator::add(const TokenLists& baseline, const TokenLists& other) {
  MUSTER_CHECK(baseline.tokens == other.tokens && baseline.lists.size() == other.lists.size());
  const auto [known, is_new] = text_of_tokens_.try_emplace(baseline.tokens, texts_.size());
  Text& text = is_new ? texts_.emplace_back() : texts_[known->second];
  text.positions += static_cast<double>(baseline.lists.size());
  const std::vector<uint32_t> offsets = baseline.noise_offsets();
  for (size_t i = 0; i < offsets.size(); ++i)
    add_position(baseline.lists[i], other.lists[i], offsets[i], text);
}

void DivergenceEstimator::add_position(const TokenList& baseline, const TokenList& other,
                                       uint32_t offset, Text& text) {
  same_top_tokens_ += baseline.top_token == other.top_token ? 1 : 0;
  for_each_listed(baseline, other, [&](uint32_t id, const ListedToken* p, const ListedToken* q) {
    // A list that lacks the token gives an upper bound on its log-probability.
    const double noise = p != nullptr && q != nullptr ? 0 : list_noise(offset, id);
    const double log_p = p != nullptr ? p->logprob : std::min(0.0, baseline.threshold - noise);
    const double log_q = q != nullptr ? q->logprob : std::min(0.0, other.threshold - noise);
    if ((log_p > log_q ? p : q) == nullptr) return;
    const double term = divergence_term(log_p, log_q);
    const double chance_p = listing_chance(log_p, baseline),
                 chance_q = listing_chance(log_q, other);
    const double least = term / (log_p > log_q ? chance_p : chance_q);
    text.bound += least;
    if (p != nullptr && q != nullptr) {
      text.estimate += term / std::min(chance_p, chance_q);
    } else {
      unshared_bound_ += least;
    }
  });
}

// The positions of a text are correlated, so the interval is that of a ratio over texts.
Divergence DivergenceEstimator::average(double Text::*sum) const {
  double total = 0, positions = 0, squares = 0;
  for (const Text& text : texts_) {
    total += text.*sum;
    positions += text.positions;
  }
  Divergence out{.mean = total / positions,
                 .same_top_token = static_cast<double>(same_top_tokens_) / positions,
                 .tokens = std::llround(positions)};
  if (texts_.size() < 3) return out;
  for (const Text& text : texts_) squares += std::pow(text.*sum - out.mean * text.positions, 2);
  const auto count = static_cast<double>(texts_.size());
  const double half =
      t_quantile_95(count - 1) * std::sqrt(squares * count / (count - 1)) / positions;
  out.interval = Interval{std::max(0.0, out.mean - half), out.mean + half};
  return out;
}

Divergence DivergenceEstimator::result() const {
  MUSTER_CHECK(!texts_.empty());
  Divergence bound = average(&Text::bound);
  const double unshared = unshared_bound_ / static_cast<double>(bound.tokens);
  if (unshared <= std::max(kMaxUnsharedPart * bound.mean, kNegligibleUnshared))
    return average(&Text::estimate);
  if (bound.interval) bound.mean = bound.interval->low;
  bound.interval.reset();
  bound.is_lower_bound = true;
  return bound;
}

}  // namespace muster::eval
