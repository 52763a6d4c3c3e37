#pragma once

#include <cstdint>
#include <deque>
#include <string>
#include <vector>

#include "base/rng.h"
#include "engine/families/decoder_spec.h"
#include "engine/families/decoder_weights.h"
#include "engine/model/prediction.h"

namespace muster::engine {

// A tiny model with pseudo-random sizes and weights, the same on every machine. Any kStyles
// consecutive seeds together use every feature of the decoder.
class SyntheticModel {
 public:
  static constexpr uint64_t kStyles = 4;

  explicit SyntheticModel(uint64_t seed);
  SyntheticModel(const SyntheticModel&) = delete;
  SyntheticModel& operator=(const SyntheticModel&) = delete;

  [[nodiscard]] const DecoderSpec& spec() const { return spec_; }
  [[nodiscard]] const DecoderWeights& weights() const { return weights_; }
  [[nodiscard]] std::vector<TokenId> random_tokens(Rng& rng, int64_t count) const;

 private:
  enum class Style { kLayerNorm, kWindowed, kExperts, kRecurrent };

  int64_t between(int64_t least, int64_t most);
  std::vector<float> values(int64_t count, float center, float spread);
  Matrix matrix(int64_t rows, int64_t columns, float center, float spread);
  Linear linear(int64_t outputs, int64_t inputs);
  Scales scales(int64_t size);
  void make_spec();
  MlpWeights mlp(int64_t inner);
  AttentionWeights attention();
  DeltaNetWeights delta_net();
  LayerWeights layer(const LayerSpec& spec);

  Rng rng_;
  Style style_;
  DecoderSpec spec_;
  DecoderWeights weights_;
  std::deque<std::string> storage_;
};

}  // namespace muster::engine
