#include "engine/scoring/checked_predictions.h"

#include <algorithm>
#include <cmath>
#include <iterator>
#include <utility>

namespace muster::engine {
namespace {

bool are_finite(const std::vector<Prediction>& predictions) {
  return std::all_of(predictions.begin(), predictions.end(),
                     [](const Prediction& one) { return std::isfinite(one.log_sum_exp); });
}

Predictions predict_alone(Predictor& decoder, std::span<const Sequence> sequences, size_t index,
                          const Observer& observer) {
  Observer renumbered = observer;
  if (observer.logits) {
    renumbered.logits = [&](size_t, size_t output, const Prediction& prediction,
                            std::span<const float> logits) {
      observer.logits(index, output, prediction, logits);
    };
  }
  MUSTER_TRY(auto predictions, decoder.predict(sequences.subspan(index, 1), renumbered));
  if (!are_finite(predictions.front())) decoder.clear_cache();
  return std::move(predictions.front());
}

}  // namespace

std::vector<Predictions> predict_isolating_faults(Predictor& decoder,
                                                  std::span<const Sequence> sequences,
                                                  const Observer& observer) {
  if (sequences.empty()) return {};
  if (auto all = decoder.predict(sequences, observer)) {
    if (std::all_of(all->begin(), all->end(), are_finite)) {
      return {std::make_move_iterator(all->begin()), std::make_move_iterator(all->end())};
    }
    decoder.clear_cache();
  }
  std::vector<Predictions> results;
  results.reserve(sequences.size());
  for (size_t index = 0; index < sequences.size(); ++index) {
    results.push_back(predict_alone(decoder, sequences, index, observer));
  }
  return results;
}

Error not_finite_error() { return {Code::kFailed, "the model gave a number that is not finite"}; }

}  // namespace muster::engine
