#include "engine/generation/choice.h"

#include <algorithm>
#include <bit>
#include <cmath>
#include <functional>
#include <limits>

#include "engine/math/portable_math.h"

namespace muster::engine {
namespace {

constexpr double kInfiniteScore = std::numeric_limits<double>::infinity();
constexpr double kMaxExponent = 700;  // exp() overflows above 709.
// Far above the error of any C library's exp() in float, so that no choice depends on that library.
constexpr double kMassError = 1e-5;

// Output number `index`, from 0, of the SplitMix64 generator that starts at `state`.
uint64_t split_mix(uint64_t state, uint64_t index) {
  uint64_t value = state + (index + 1) * 0x9E3779B97F4A7C15;
  value = (value ^ (value >> 30)) * 0xBF58476D1CE4E5B9;
  value = (value ^ (value >> 27)) * 0x94D049BB133111EB;
  return value ^ (value >> 31);
}

double gumbel_of(uint64_t bits) {
  return -portable::log(-portable::log((static_cast<double>(bits >> 12) + 0.5) * 0x1p-52));
}

// An upper bound that needs no logarithm: -ln(-ln u) < -ln(1 - u), and 1 - u > 2^-(n + 1) if u
// starts with n one bits.
double gumbel_bound(uint64_t bits) { return 0.7 * (std::countl_one(bits) + 1); }

}  // namespace

double gumbel_noise(uint64_t seed, uint64_t position, TokenId token) {
  return gumbel_of(split_mix(split_mix(seed, position), static_cast<uint64_t>(token)));
}

Choice::Choice(const Decoding& decoding, std::span<const float> logits, size_t position,
               const TokenCounts& earlier, double offset)
    : decoding_(decoding),
      position_(position),
      scores_(logits.begin(), logits.end()),
      min_p_border_(-kInfiniteScore) {
  if (offset != 0) {
    for (double& score : scores_) score += offset;
  }
  penalize(earlier);
  // Searching is several times as fast as std::max_element, whose comparisons wait for each other.
  for (auto at = scores_.begin(); at != scores_.end();) {
    top_ = static_cast<TokenId>(at - scores_.begin());
    at = std::find_if(at, scores_.end(), [top = *at](double score) { return score > top; });
  }
  if (decoding.min_p > 0) {
    min_p_border_ =
        scores_[static_cast<size_t>(top_)] + decoding.temperature * portable::log(decoding.min_p);
  }
}

TokenId Choice::best() {
  if (decoding_.temperature == 0) return top_;
  if (decoding_.top_p < 1 && !has_top_k()) {
    if (const auto token = best_without_sorting()) return *token;
  }
  return noisy_best(border(0).lowest_inside).token;
}

// The token must be inside the widest possible set. Its rivals are those in the narrowest.
bool Choice::allows(TokenId token, double tolerance) {
  const double penalty = decoding_.repetition_penalty;
  const double slack = tolerance * std::max(penalty, 1 / penalty);
  const double score = scores_[static_cast<size_t>(token)];
  if (decoding_.temperature == 0) return score >= scores_[static_cast<size_t>(top_)] - slack;
  if (!std::isfinite(score) || score < border(slack).lowest_inside - slack) return false;
  const double lowest_rival =
      std::nextafter(border(-slack).highest_outside + slack, kInfiniteScore);
  return noisy_score(token) >= noisy_best(lowest_rival).score - slack;
}

void Choice::penalize(const TokenCounts& earlier) {
  const double penalty = decoding_.repetition_penalty;
  for (const auto [token, generated] : earlier.entries()) {
    double& score = scores_[static_cast<size_t>(token)];
    score *= score > 0 ? 1 / penalty : penalty;
    if (generated > 0)
      score -= decoding_.presence_penalty + decoding_.frequency_penalty * generated;
  }
  for (const TokenId token : decoding_.suppressed_tokens) {
    if (token >= 0 && token < std::ssize(scores_))
      scores_[static_cast<size_t>(token)] = -kInfiniteScore;
  }
}

bool Choice::has_top_k() const {
  return decoding_.top_k > 0 && decoding_.top_k < std::ssize(scores_);
}

// Discards each winner that top-p excludes, together with all tokens that are no better.
std::optional<TokenId> Choice::best_without_sorting() const {
  // Tokens below this share of the top one's probability have less than 1 - top_p together.
  const double share = (1 - decoding_.top_p) / static_cast<double>(scores_.size());
  const double top = scores_[static_cast<size_t>(top_)];
  double minimum = std::max(min_p_border_, top + decoding_.temperature * portable::log(share));
  while (true) {
    const TokenId token = noisy_best(minimum).token;
    const double score = scores_[static_cast<size_t>(token)];
    if (score == top) return token;
    const double excess = approximate_mass_above(score) - decoding_.top_p;
    if (!(std::abs(excess) > kMassError)) return std::nullopt;
    if (excess < 0) return token;
    minimum = std::nextafter(score, kInfiniteScore);
  }
}

double Choice::approximate_mass_above(double score) const {
  const double top = scores_[static_cast<size_t>(top_)], scale = 1 / decoding_.temperature;
  const double negligible = std::log(kMassError / 4 / static_cast<double>(scores_.size()));
  double total = 0, above = 0;
  for (const double other : scores_) {
    const double exponent = (other - top) * scale;
    if (exponent < negligible) continue;
    const double mass = std::exp(static_cast<float>(exponent));
    total += mass;
    above += other > score ? mass : 0;
  }
  return above / total;
}

void Choice::sort_leaders() {
  if (has_top_k()) {
    leaders_.resize(static_cast<size_t>(decoding_.top_k) + 1);
    std::partial_sort_copy(scores_.begin(), scores_.end(), leaders_.begin(), leaders_.end(),
                           std::greater<>());
  } else {
    leaders_ = scores_;
    std::sort(leaders_.begin(), leaders_.end(), std::greater<>());
    leaders_.push_back(-kInfiniteScore);
  }
  const size_t count = leaders_.size() - 1;
  if (decoding_.top_p == 1) return;
  masses_.assign(count, 1);
  for (size_t i = 1; i < count; ++i) {
    const double gap = leaders_[i] == leaders_[0] ? 0 : leaders_[i] - leaders_[0];
    masses_[i] = masses_[i - 1] + portable::exp(gap / decoding_.temperature);
  }
}

Choice::Border Choice::border(double shift) {
  if (!has_top_k() && decoding_.top_p == 1) return {min_p_border_, min_p_border_};
  if (leaders_.empty()) sort_leaders();
  size_t count = leaders_.size() - 1;
  if (!masses_.empty()) {
    const double factor = portable::exp(std::min(shift / decoding_.temperature, kMaxExponent));
    const double odds = decoding_.top_p / (1 - decoding_.top_p) * factor;
    const double needed = masses_.back() * (1 - 1 / (1 + odds));
    const auto last = std::lower_bound(masses_.begin(), masses_.end(), needed);
    count = std::min(count, static_cast<size_t>(last - masses_.begin()) + 1);
  }
  return {std::max(min_p_border_, leaders_[count - 1]), std::max(min_p_border_, leaders_[count])};
}

Choice::Winner Choice::noisy_best(double minimum) const {
  if (scores_[static_cast<size_t>(top_)] < minimum) return {top_, -kInfiniteScore};
  Winner winner{top_, noisy_score(top_)};
  const uint64_t state = split_mix(decoding_.noise_seed, position_);
  for (size_t index = 0; index < scores_.size(); ++index) {
    if (scores_[index] < minimum) continue;
    const double bound = gumbel_bound(split_mix(state, index));
    if (scores_[index] + decoding_.temperature * bound < winner.score) continue;
    const auto token = static_cast<TokenId>(index);
    const double score = noisy_score(token);
    if (score > winner.score || (score == winner.score && token < winner.token)) {
      winner = {token, score};
    }
  }
  return winner;
}

double Choice::noisy_score(TokenId token) const {
  return scores_[static_cast<size_t>(token)] +
         decoding_.temperature * gumbel_noise(decoding_.noise_seed, position_, token);
}

}  // namespace muster::engine
