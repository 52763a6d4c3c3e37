#pragma once

#include <span>
#include <vector>

#include "base/result.h"
#include "engine/model/predictor.h"

namespace muster::engine {

using Predictions = Result<std::vector<Prediction>>;

// Like Predictor::predict, but a faulty sequence affects neither the others nor later calls. If a
// sequence is too long for the cache or a prediction is not finite, each sequence is computed again
// alone. The observer then sees its logits a second time. A result that is still not finite is
// returned as it is.
std::vector<Predictions> predict_isolating_faults(Predictor& decoder,
                                                  std::span<const Sequence> sequences,
                                                  const Observer& observer);

// The failure of a request whose result is not finite.
Error not_finite_error();

}  // namespace muster::engine
