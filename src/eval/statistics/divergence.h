#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <vector>

#include "base/token_lists.h"
#include "eval/statistics/interval.h"

namespace muster::eval {

// KL(baseline || other) between two models' distributions of the next token.
struct Divergence {
  double mean = 0;  // In nats per token.
  // At 95%, for other texts of the same kind. None for a bound, or for fewer than three texts.
  std::optional<Interval> interval{};
  // The models are too far apart for the estimator, and the divergence is at least `mean`.
  bool is_lower_bound = false;
  double same_top_token = 0;  // The share of the positions.
  int64_t tokens = 0;
};

// Estimates the divergence from token lists. docs/internals/kl-divergence.md derives it.
//
// Source: N. Duffield, C. Lund and M. Thorup, "Priority sampling for estimation of arbitrary subset
// sums", JACM 54(6), 2007, here with exponential ranks that both samples share.
class DivergenceEstimator {
 public:
  // One text. Both have the same `tokens` and number of lists (checked). A repeated text weighs
  // more in the mean, but is one text for the interval.
  void add(const TokenLists& baseline, const TokenLists& other);
  // After at least one text (checked).
  [[nodiscard]] Divergence result() const;

 private:
  // Sums over the positions of a text, in nats.
  struct Text {
    double positions = 0;
    double estimate = 0;  // From the tokens in both lists.
    double bound = 0;     // From all listed tokens.
  };
  void add_position(const TokenList& baseline, const TokenList& other, uint32_t offset, Text& text);
  [[nodiscard]] Divergence average(double Text::*sum) const;

  std::vector<Text> texts_;
  std::map<std::vector<uint32_t>, size_t> text_of_tokens_;
  double unshared_bound_ = 0;  // The part of the bounds from tokens in only one list.
  int64_t same_top_tokens_ = 0;
};

}  // namespace muster::eval
