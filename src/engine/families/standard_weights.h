#pragma once

// Parts of layers that several families store under the same names.

#include "engine/families/decoder_spec.h"
#include "engine/families/decoder_weights.h"
#include "engine/families/weight_reader.h"

namespace muster::engine {

// A layer with only input_layernorm and post_attention_layernorm, before the two sublayers.
LayerWeights read_input_norms(WeightReader& reader);

// self_attn.{q,k,v,o}_proj
AttentionWeights read_attention(WeightReader& reader, const DecoderSpec& spec, Bias qkv, Bias out);
AttentionWeights read_attention(WeightReader& reader, const DecoderSpec& spec);
// self_attn.{q,k}_norm, of one head each.
void read_head_norms(WeightReader& reader, const DecoderSpec& spec, AttentionWeights& attention);

// mlp.{gate,up,down}_proj
MlpWeights read_gated_mlp(WeightReader& reader, const DecoderSpec& spec);

// The modules of an expert that is stored on its own.
struct ExpertNames {
  const char *gate, *up, *down;
};
// The router mlp.gate, and either mlp.experts.N.* or all experts stacked in
// mlp.experts.gate_up_proj and mlp.experts.down_proj.
void read_expert_weights(WeightReader& reader, const DecoderSpec& spec, const ExpertNames& names,
                         LayerWeights& layer);

// Whole layers that later families reuse. Each is defined in the file of its family.
LayerWeights read_llama_layer(WeightReader& reader, const DecoderSpec& spec,
                              const LayerSpec& layer);
LayerWeights read_gemma2_layer(WeightReader& reader, const DecoderSpec& spec,
                               const LayerSpec& layer);
LayerWeights read_olmo2_layer(WeightReader& reader, const DecoderSpec& spec,
                              const LayerSpec& layer);

}  // namespace muster::engine
