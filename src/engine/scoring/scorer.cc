#include "engine/scoring/scorer.h"

#include <algorithm>
#include <cmath>
#include <map>

#include "engine/scoring/checked_predictions.h"
#include "engine/scoring/list_sampler.h"

namespace muster::engine {
namespace {

Score token_score(const Prediction& prediction, TokenId token) {
  const bool is_top = prediction.top_token == token;
  const double rival = is_top ? prediction.second : prediction.target;
  return {.loglikelihood = static_cast<double>(prediction.target) - prediction.log_sum_exp,
          .is_greedy = is_top,
          .tokens = 1,
          .margin = static_cast<double>(prediction.top) - rival};
}

Result<Score> window_score(const Window& window, const Predictions& predictions) {
  if (!predictions) return fail(predictions.error());
  Score score;
  for (size_t i = 0; i < window.targets.size(); ++i) {
    score = combine(score, token_score((*predictions)[i], window.targets[i]));
  }
  if (std::isfinite(score.loglikelihood) && std::isfinite(score.margin)) return score;
  return fail(not_finite_error());
}

}  // namespace

Score combine(const Score& first, const Score& second) {
  if (first.tokens == 0) return second;
  Score both{.loglikelihood = first.loglikelihood + second.loglikelihood,
             .is_greedy = first.is_greedy && second.is_greedy,
             .tokens = first.tokens + second.tokens};
  const auto deficit = [](const Score& score) { return score.is_greedy ? 0 : score.margin; };
  both.margin = both.is_greedy ? std::min(first.margin, second.margin)
                               : std::max(deficit(first), deficit(second));
  return both;
}

std::vector<Result<Score>> score_windows(Predictor& decoder, std::span<const Window> windows,
                                         const std::function<void()>& progress) {
  std::vector<Sequence> sequences;
  sequences.reserve(windows.size());
  std::map<size_t, ListSampler> samplers;
  for (const Window& window : windows) {
    if (window.lists_tokens) samplers.emplace(sequences.size(), window);
    sequences.push_back({.tokens = window.tokens,
                         .first_output = static_cast<int64_t>(window.first_output()),
                         .targets = window.targets,
                         .wants_logits = window.lists_tokens});
  }
  const auto sample = [&](size_t sequence, size_t output, const Prediction& prediction,
                          std::span<const float> logits) {
    samplers.at(sequence).add(output, prediction, logits);
  };
  const auto predictions = predict_isolating_faults(decoder, sequences, {progress, sample});
  std::vector<Result<Score>> scores;
  scores.reserve(windows.size());
  for (size_t i = 0; i < windows.size(); ++i) {
    scores.push_back(window_score(windows[i], predictions[i]));
    if (scores.back() && windows[i].lists_tokens)
      scores.back()->token_lists = samplers.at(i).encoded();
  }
  return scores;
}

}  // namespace muster::engine
