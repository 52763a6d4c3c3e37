#pragma once

// The frequencies of rotary position embeddings. Each step rounds to float32 where transformers
// does, since a position multiplies the error. `dims` is the number of dimensions that rotate.

#include <cstdint>
#include <span>
#include <vector>

namespace muster::engine {

std::vector<float> plain_frequencies(double theta, int64_t dims);
std::vector<float> linear_frequencies(double theta, int64_t dims, double factor);

// Stretches long waves by `factor`, keeps short ones and blends those between.
struct Llama3Scaling {
  double factor, low_frequency_factor, high_frequency_factor, original_positions;
};
std::vector<float> llama3_frequencies(double theta, int64_t dims, const Llama3Scaling& scaling);

// The same idea, with a ramp between the dimensions that turn `beta_fast` and `beta_slow` times
// within the original length.
struct YarnScaling {
  double factor, beta_fast, beta_slow, original_positions;
  bool truncate;  // The ramp starts and ends at whole dimensions.
};
std::vector<float> yarn_frequencies(double theta, int64_t dims, const YarnScaling& scaling);

// LongRoPE has one factor for each of the dims / 2 frequencies.
std::vector<float> long_rope_frequencies(double theta, std::span<const float> factors);

}  // namespace muster::engine
