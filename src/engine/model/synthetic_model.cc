#include "engine/model/synthetic_model.h"

#include <bit>
#include <cmath>

#include "engine/math/portable_math.h"

namespace muster::engine {
namespace {

// Truncates. float16 gets 0 in place of its subnormal numbers.
uint32_t narrowed_bits(float value, Dtype dtype) {
  const auto bits = std::bit_cast<uint32_t>(value);
  if (dtype == Dtype::kFloat32) return bits;
  if (dtype == Dtype::kBFloat16) return bits >> 16;
  if (std::fabs(value) < 0x1p-14F) return 0;
  return (bits >> 16 & 0x8000) | ((bits & 0x7fffffff) - (112U << 23)) >> 13;
}

std::vector<float> synthetic_frequencies(int64_t pairs, double base) {
  std::vector<float> frequencies;
  for (int64_t i = 0; i < pairs; ++i) {
    frequencies.push_back(static_cast<float>(portable::pow(base, -static_cast<double>(i) / pairs)));
  }
  return frequencies;
}

}  // namespace

SyntheticModel::SyntheticModel(uint64_t seed)
    : rng_(seed), style_(static_cast<Style>(seed % kStyles)) {
  make_spec();
  const bool is_layer_norm = style_ == Style::kLayerNorm;
  weights_.head = matrix(spec_.vocabulary, spec_.hidden, is_layer_norm ? 2 : 0, 1);
  weights_.embedding = matrix(spec_.vocabulary, spec_.hidden, 0, 1);
  if (is_layer_norm) weights_.positions = matrix(spec_.max_positions, spec_.hidden, 0, 1);
  weights_.final_norm = scales(spec_.hidden);
  for (const LayerSpec& spec : spec_.layers) weights_.layers.push_back(layer(spec));
}

std::vector<TokenId> SyntheticModel::random_tokens(Rng& rng, int64_t count) const {
  std::vector<TokenId> tokens(static_cast<size_t>(count));
  for (TokenId& token : tokens) token = static_cast<TokenId>(rng.below(spec_.vocabulary));
  return tokens;
}

int64_t SyntheticModel::between(int64_t least, int64_t most) {
  return least + static_cast<int64_t>(rng_.below(most - least + 1));
}

std::vector<float> SyntheticModel::values(int64_t count, float center, float spread) {
  std::vector<float> out(static_cast<size_t>(count));
  for (float& value : out) {
    value = center + spread * (static_cast<float>(rng_.next() >> 40) * 0x1p-23F - 1);
  }
  return out;
}

Matrix SyntheticModel::matrix(int64_t rows, int64_t columns, float center, float spread) {
  Matrix out{.dtype = static_cast<Dtype>(between(0, 2)),
             .rows = rows,
             .columns = columns,
             .row_stride = columns};
  std::string& bytes = storage_.emplace_back();
  for (const float value : values(rows * columns, center, spread)) {
    const uint32_t bits = narrowed_bits(value, out.dtype);
    bytes.append(reinterpret_cast<const char*>(&bits), static_cast<size_t>(out.element_bytes()));
  }
  out.data = bytes.data();
  return out;
}

Linear SyntheticModel::linear(int64_t outputs, int64_t inputs) {
  Linear out{matrix(outputs, inputs, 0, 2 / std::sqrt(static_cast<float>(inputs)))};
  if (style_ != Style::kLayerNorm) return out;
  out.bias = values(outputs, 0, 1);
  out.weight.row_stride = 1;  // As GPT-2 stores it.
  out.weight.column_stride = outputs;
  return out;
}

Scales SyntheticModel::scales(int64_t size) {
  Scales out{values(size, 1, 0.5F)};
  if (style_ == Style::kLayerNorm) out.bias = values(size, 0, 0.5F);
  return out;
}

void SyntheticModel::make_spec() {
  spec_.hidden = between(9, 24);
  spec_.inner = style_ == Style::kWindowed ? between(390, 420) : between(10, 40);
  spec_.vocabulary = style_ == Style::kExperts ? between(3100, 3200) : between(20, 200);
  spec_.kv_heads = between(1, 2);
  spec_.heads = spec_.kv_heads * between(1, 3);
  spec_.head_dim = between(4, 19);
  spec_.max_positions = 256;
  spec_.norm_epsilon = 1e-5;
  spec_.attention_scale = 1 / std::sqrt(static_cast<double>(spec_.head_dim));
  spec_.ropes = {{synthetic_frequencies(between(1, spec_.head_dim / 2), 1e4)}};
  spec_.layers = {{.rope = 0}, {.rope = 0}};
  if (style_ == Style::kLayerNorm) {
    spec_.norm = Norm::kLayer;
    spec_.activation = Activation::kGelu;
    spec_.parallel_residual = spec_.float64_attention = true;
  } else if (style_ == Style::kWindowed) {
    spec_.activation = Activation::kGeluTanh;
    spec_.embedding_scale = spec_.attention_cap = spec_.logit_cap = 3;
    spec_.layers = {{.window = between(1, 30), .rope = 0}, {}};
  } else if (style_ == Style::kExperts) {
    spec_.experts = {.count = 5, .active = 2, .inner = 11, .normalize = between(0, 1) == 1};
    spec_.layers[0].has_experts = true;
    spec_.long_rope_after = 60;
    spec_.ropes[0].long_frequencies =
        synthetic_frequencies(std::ssize(spec_.ropes[0].frequencies), 1e6);
    spec_.ropes[0].scale = 1.2F;
  } else {
    spec_.delta_net = {.key_heads = 2, .value_heads = 4, .key_dim = 5, .convolution = 4};
    spec_.delta_net.value_dim = between(3, 20);
    spec_.layers[0].mixer = Mixer::kDeltaNet;
    if (between(0, 1) == 1) spec_.layers.push_back({.mixer = Mixer::kDeltaNet});
  }
}

MlpWeights SyntheticModel::mlp(int64_t inner) {
  MlpWeights out;
  if (style_ != Style::kLayerNorm) out.gate = linear(inner, spec_.hidden);
  out.up = linear(inner, spec_.hidden);
  out.down = linear(spec_.hidden, inner);
  return out;
}

AttentionWeights SyntheticModel::attention() {
  const int64_t queries = spec_.heads * spec_.head_dim, keys = spec_.kv_heads * spec_.head_dim;
  AttentionWeights out;
  out.query = linear(queries, spec_.hidden);
  out.key = linear(keys, spec_.hidden);
  out.value = linear(keys, spec_.hidden);
  out.out = linear(spec_.hidden, queries);
  if (style_ == Style::kRecurrent) out.gate = linear(queries, spec_.hidden);
  if (style_ == Style::kLayerNorm) return out;
  out.query_norm = scales(style_ == Style::kExperts ? queries : spec_.head_dim);
  out.key_norm = scales(style_ == Style::kExperts ? keys : spec_.head_dim);
  return out;
}

DeltaNetWeights SyntheticModel::delta_net() {
  const DeltaNetSpec& delta = spec_.delta_net;
  const int64_t width = delta.value_heads * delta.value_dim;
  const int64_t channels = 2 * delta.key_heads * delta.key_dim + width;
  DeltaNetWeights out;
  out.qkv = linear(channels, spec_.hidden);
  out.gate = linear(width, spec_.hidden);
  out.strength = linear(delta.value_heads, spec_.hidden);
  out.decay = linear(delta.value_heads, spec_.hidden);
  out.convolution = values(channels * delta.convolution, 0, 1);
  out.decay_bias = values(delta.value_heads, 0, 1);
  out.decay_log = values(delta.value_heads, -2, 1);
  out.norm = scales(delta.value_dim);
  out.out = linear(spec_.hidden, width);
  return out;
}

LayerWeights SyntheticModel::layer(const LayerSpec& spec) {
  LayerWeights out;
  out.mixer_norm = scales(spec_.hidden);
  out.mlp_norm = scales(spec_.hidden);
  if (style_ == Style::kWindowed) {
    out.mixer_out_norm = scales(spec_.hidden);
    out.mlp_out_norm = scales(spec_.hidden);
  }
  if (spec.mixer == Mixer::kAttention) {
    out.attention = attention();
  } else {
    out.delta_net = delta_net();
  }
  if (!spec.has_experts) {
    out.mlp = mlp(spec_.inner);
    return out;
  }
  out.router = linear(spec_.experts.count, spec_.hidden);
  for (int64_t i = 0; i < spec_.experts.count; ++i) out.experts.push_back(mlp(spec_.experts.inner));
  return out;
}

}  // namespace muster::engine
