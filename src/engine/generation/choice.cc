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
               std::span<const TokenId> earlier, double offset)
    : decoding_(decoding), position_(position), scores_(logits.begin(), logits.end()) {
  for (double& score : scores_) score += offset;
  const double penalty = decoding.repetition_penalty;
  for (const TokenId token : earlier) {
    const double logit = logits[static_cast<size_t>(token)] + offset;
    if (logit == 0) continue;  // 1 / penalty can be infinite.
    scores_[static_cast<size_t>(token)] = logit * (logit < 0 ? penalty : 1 / penalty);
  }
  for (const TokenId token : decoding.suppressed_tokens) {
    if (token >= 0 && token < std::ssize(scores_))
      scores_[static_cast<size_t>(token)] = -kInfiniteScore;
  }
  top_ = static_cast<TokenId>(std::max_element(scores_.begin(), scores_.end()) - scores_.begin());
  if (decoding.temperature != 0) apply_filters();
}

TokenId Choice::best() const {
  return decoding_.temperature == 0 ? top_ : noisy_best(border(0).lowest_inside).token;
}

// The token must be inside the widest possible set. Its rivals are those in the narrowest.
bool Choice::allows(TokenId token, double tolerance) const {
  const double penalty = decoding_.repetition_penalty;
  const double slack = tolerance * std::max(penalty, 1 / penalty);
  const double score = scores_[static_cast<size_t>(token)];
  if (decoding_.temperature == 0) return score >= scores_[static_cast<size_t>(top_)] - slack;
  if (!std::isfinite(score) || score < border(slack).lowest_inside - slack) return false;
  const double lowest_rival =
      std::nextafter(border(-slack).highest_outside + slack, kInfiniteScore);
  return noisy_score(token) >= noisy_best(lowest_rival).score - slack;
}

void Choice::apply_filters() {
  const size_t size = scores_.size();
  const size_t count =
      decoding_.top_k == 0 ? size : std::min(size, static_cast<size_t>(decoding_.top_k));
  if (count == size && decoding_.top_p == 1) return;
  leaders_ = scores_;
  leaders_.push_back(-kInfiniteScore);
  const auto next = leaders_.begin() + static_cast<ptrdiff_t>(count);
  std::nth_element(leaders_.begin(), next, leaders_.end(), std::greater<>());
  std::sort(leaders_.begin(), next, std::greater<>());
  leaders_.resize(count + 1);
  if (decoding_.top_p == 1) return;
  masses_.assign(count, 1);
  for (size_t i = 1; i < count; ++i) {
    const double gap = leaders_[i] == leaders_[0] ? 0 : leaders_[i] - leaders_[0];
    masses_[i] = masses_[i - 1] + portable::exp(gap / decoding_.temperature);
  }
}

Choice::Border Choice::border(double shift) const {
  if (leaders_.empty()) return {-kInfiniteScore, -kInfiniteScore};
  size_t count = leaders_.size() - 1;
  if (!masses_.empty()) {
    const double factor = portable::exp(std::min(shift / decoding_.temperature, kMaxExponent));
    const double odds = decoding_.top_p / (1 - decoding_.top_p) * factor;
    const double needed = masses_.back() * (1 - 1 / (1 + odds));
    const auto last = std::lower_bound(masses_.begin(), masses_.end(), needed);
    count = std::min(count, static_cast<size_t>(last - masses_.begin()) + 1);
  }
  return {leaders_[count - 1], leaders_[count]};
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
