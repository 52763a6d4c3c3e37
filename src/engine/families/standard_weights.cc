#include "engine/families/standard_weights.h"

#include <cstdint>
#include <string>
#include <vector>

namespace muster::engine {
namespace {

constexpr char kStackedGateUp[] = "mlp.experts.gate_up_proj";

std::vector<MlpWeights> read_stacked_experts(WeightReader& reader, const DecoderSpec& spec) {
  const int64_t count = spec.experts.count, inner = spec.experts.inner;
  const Linear gate_up{reader.matrix(kStackedGateUp, {count, 2 * inner, spec.hidden})};
  const Linear down{reader.matrix("mlp.experts.down_proj", {count, spec.hidden, inner})};
  std::vector<MlpWeights> experts;
  for (int64_t i = 0; i < count && !down.weight.empty(); ++i) {
    experts.push_back({.gate = outputs_of(gate_up, 2 * i * inner, inner),
                       .up = outputs_of(gate_up, (2 * i + 1) * inner, inner),
                       .down = outputs_of(down, i * spec.hidden, spec.hidden)});
  }
  return experts;
}

std::vector<MlpWeights> read_separate_experts(WeightReader& reader, const DecoderSpec& spec,
                                              const ExpertNames& names) {
  std::vector<MlpWeights> experts;
  for (int64_t i = 0; i < spec.experts.count && reader.status(); ++i) {
    const std::string expert = "mlp.experts." + std::to_string(i) + ".";
    experts.push_back(
        {.gate = reader.linear(expert + names.gate, spec.experts.inner, spec.hidden),
         .up = reader.linear(expert + names.up, spec.experts.inner, spec.hidden),
         .down = reader.linear(expert + names.down, spec.hidden, spec.experts.inner)});
  }
  return experts;
}

}  // namespace

LayerWeights read_input_norms(WeightReader& reader) {
  return {.mixer_norm = reader.norm("input_layernorm"),
          .mlp_norm = reader.norm("post_attention_layernorm")};
}

AttentionWeights read_attention(WeightReader& reader, const DecoderSpec& spec, Bias qkv, Bias out) {
  const int64_t queries = spec.heads * spec.head_dim, keys = spec.kv_heads * spec.head_dim;
  return {.query = reader.linear("self_attn.q_proj", queries, spec.hidden, qkv),
          .key = reader.linear("self_attn.k_proj", keys, spec.hidden, qkv),
          .value = reader.linear("self_attn.v_proj", keys, spec.hidden, qkv),
          .out = reader.linear("self_attn.o_proj", spec.hidden, queries, out)};
}

AttentionWeights read_attention(WeightReader& reader, const DecoderSpec& spec) {
  const Bias bias = bias_if(spec.attention_bias);
  return read_attention(reader, spec, bias, bias);
}

void read_head_norms(WeightReader& reader, const DecoderSpec& spec, AttentionWeights& attention) {
  attention.query_norm = reader.norm("self_attn.q_norm", spec.head_dim);
  attention.key_norm = reader.norm("self_attn.k_norm", spec.head_dim);
}

MlpWeights read_gated_mlp(WeightReader& reader, const DecoderSpec& spec) {
  const Bias bias = bias_if(spec.mlp_bias);
  return {.gate = reader.linear("mlp.gate_proj", spec.inner, spec.hidden, bias),
          .up = reader.linear("mlp.up_proj", spec.inner, spec.hidden, bias),
          .down = reader.linear("mlp.down_proj", spec.hidden, spec.inner, bias)};
}

void read_expert_weights(WeightReader& reader, const DecoderSpec& spec, const ExpertNames& names,
                         LayerWeights& layer) {
  layer.router = reader.linear("mlp.gate", spec.experts.count, spec.hidden);
  const bool is_stacked = reader.is_counting() || reader.has(kStackedGateUp);
  layer.experts =
      is_stacked ? read_stacked_experts(reader, spec) : read_separate_experts(reader, spec, names);
}

}  // namespace muster::engine
