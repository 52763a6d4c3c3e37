// Phi-3 and Phi-4: fused projections, a partial RoPE, and LongRoPE.
#include <cstdint>

#include "engine/families/family.h"
#include "engine/families/rope_fields.h"
#include "engine/families/standard_fields.h"
#include "engine/families/standard_weights.h"

namespace muster::engine {
namespace {

constexpr DefaultSizes kPhi3Sizes{.vocabulary = 32064,
                                  .hidden = 3072,
                                  .inner = 8192,
                                  .layers = 32,
                                  .heads = 32,
                                  .positions = 4096};

void read_phi3_config(Config& config, DecoderSpec& spec) {
  read_llama_fields(config, kPhi3Sizes, /*epsilon=*/1e-5, /*tied=*/false, spec);
  config.expect("hidden_act", "silu");
  set_uniform_window(config, read_window(config, 0), spec);
  read_rope(config, {.share = 1, .positions = kPhi3Sizes.positions, .long_rope_after = 4096}, spec);
}

LayerWeights read_phi3_layer(WeightReader& reader, const DecoderSpec& spec,
                             const LayerSpec& /*layer*/) {
  LayerWeights weights = read_input_norms(reader);
  const int64_t queries = spec.heads * spec.head_dim, keys = spec.kv_heads * spec.head_dim;
  const Linear qkv = reader.linear("self_attn.qkv_proj", queries + 2 * keys, spec.hidden);
  weights.attention = {.query = outputs_of(qkv, 0, queries),
                       .key = outputs_of(qkv, queries, keys),
                       .value = outputs_of(qkv, queries + keys, keys),
                       .out = reader.linear("self_attn.o_proj", spec.hidden, queries)};
  const Linear gate_up = reader.linear("mlp.gate_up_proj", 2 * spec.inner, spec.hidden);
  weights.mlp = {.gate = outputs_of(gate_up, 0, spec.inner),
                 .up = outputs_of(gate_up, spec.inner, spec.inner),
                 .down = reader.linear("mlp.down_proj", spec.hidden, spec.inner)};
  return weights;
}

}  // namespace

constexpr Family kPhi3{
    .model_type = "phi3", .read_config = read_phi3_config, .read_layer = read_phi3_layer};

}  // namespace muster::engine
