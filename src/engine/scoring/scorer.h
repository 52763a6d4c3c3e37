#pragma once

#include <cstdint>
#include <functional>
#include <span>
#include <string>
#include <vector>

#include "base/result.h"
#include "engine/model/predictor.h"
#include "engine/scoring/encoder.h"

namespace muster::engine {

struct Score {
  double loglikelihood = 0;  // The natural logarithm, summed over the tokens.
  bool is_greedy = true;     // Each token is the arg-max at its position.
  int64_t tokens = 0;
  // The distance, in logits, from changing is_greedy. If that is true, it is the smallest lead of a
  // token over its runner-up. Otherwise it is the largest deficit of a token.
  double margin = 0;
  std::string token_lists{};  // Encoded, if the window asks for them.
};

// The score of two parts of a text together. Score{} is the score of no tokens.
Score combine(const Score& first, const Score& second);

// Scores the windows in one batch. A score is finite, and depends only on its own window.
std::vector<Result<Score>> score_windows(Predictor& decoder, std::span<const Window> windows,
                                         const std::function<void()>& progress);

}  // namespace muster::engine
