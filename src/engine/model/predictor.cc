#include "engine/model/predictor.h"

#include <cmath>
#include <string>

#include "base/byte_size.h"

namespace muster::engine {

Error cache_limit_error(int64_t tokens, int64_t needed_bytes, int64_t limit_bytes) {
  return {Code::kFailed, "a sequence of " + std::to_string(tokens) + " tokens needs " +
                             format_bytes(needed_bytes) + " of KV cache, and the limit is " +
                             format_bytes(limit_bytes) +
                             "; raise --kv_cache or use a machine with more memory"};
}

double typical_difference(std::span<const Prediction> a, std::span<const Prediction> b) {
  double squares = 0;
  for (size_t i = 0; i < a.size(); ++i) {
    const double error = (a[i].target - a[i].log_sum_exp) - (b[i].target - b[i].log_sum_exp);
    squares += error * error;
  }
  return std::sqrt(squares / static_cast<double>(a.size()));
}

}  // namespace muster::engine
