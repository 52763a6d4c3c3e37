#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <vector>

#include "engine/generation/request.h"
#include "engine/generation/token_counts.h"

namespace muster::engine {

// A standard Gumbel value that is a hash of its arguments. Both engines compute the same values.
double gumbel_noise(uint64_t seed, uint64_t position, TokenId token);

// Chooses one token, and decides whether another machine could have chosen a given one. Sampling
// takes the arg-max of the scores plus temperature x Gumbel noise, so a sample can be checked like
// a greedy choice. docs/internals/transformers-engine.md defines the rules.
class Choice {
 public:
  // `position` counts generated tokens from 0. No logit may be NaN. `offset` is as in Prediction.
  Choice(const Decoding& decoding, std::span<const float> logits, size_t position,
         const TokenCounts& earlier, double offset = 0);

  // Of equally good tokens, the one with the lowest id.
  [[nodiscard]] TokenId best();
  // Whether `token` can be the best one if differences between logits are off by `tolerance`.
  [[nodiscard]] bool allows(TokenId token, double tolerance);

 private:
  struct Border {
    double lowest_inside, highest_outside;
  };
  struct Winner {
    TokenId token;
    double score;
  };
  void penalize(const TokenCounts& earlier);
  [[nodiscard]] bool has_top_k() const;
  // For top-p alone. Empty if a candidate is too close to the border to decide.
  [[nodiscard]] std::optional<TokenId> best_without_sorting() const;
  // The probability of the tokens with a higher score, within kMassError.
  [[nodiscard]] double approximate_mass_above(double score) const;
  void sort_leaders();
  // Of the set that the filters leave, if the tokens outside it gained `shift` logits.
  [[nodiscard]] Border border(double shift);
  // The highest noisy score among the tokens whose score is at least `minimum`.
  [[nodiscard]] Winner noisy_best(double minimum) const;
  [[nodiscard]] double noisy_score(TokenId token) const;

  Decoding decoding_;
  size_t position_;
  std::vector<double> scores_;  // The logits after the penalties.
  TokenId top_ = 0;             // The arg-max of scores_.
  double min_p_border_;
  // The top-k scores in descending order, and then the next one. Empty until they are needed.
  std::vector<double> leaders_;
  std::vector<double> masses_;  // With top-p: running sums of the top-k's relative probabilities.
};

}  // namespace muster::engine
