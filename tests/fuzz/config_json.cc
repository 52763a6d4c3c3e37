// config.json (engine/families/decoder_spec.h). An accepted model has sizes that fit together:
// heads in whole groups, RoPEs within a head and with finite frequencies, and a number of
// parameters that a second computation confirms. A refusal is one line that names the file.
#include "engine/families/decoder_spec.h"

#include <cmath>

#include "base/check.h"
#include "engine/families/family.h"
#include "memory.h"
#include "target.h"

namespace muster::fuzz::config_json_target {
namespace {

using engine::DecoderSpec;

constexpr size_t kMostBytes = 1 << 20;
// The spec of 4,096 layers takes about 100 KiB.
constexpr size_t kMemory = 256 << 10, kMemoryPerByte = 60;

// The parameters in matrices, computed without overflow, and an upper bound of all others.
struct Count {
  long double matrices, others;
};

Count count_parameters(const DecoderSpec& spec) {
  using Real = long double;
  const Real hidden = spec.hidden, inner = spec.inner;
  const Real q = spec.heads * spec.head_dim, kv = spec.kv_heads * spec.head_dim;
  const engine::DeltaNetSpec& delta = spec.delta_net;
  const Real values = delta.value_heads * delta.value_dim, keys = delta.key_heads * delta.key_dim;
  const Real mlp_matrices = spec.norm == engine::Norm::kLayer ? 2 : 3;
  const Real query_matrices = delta.value_heads == 0 ? 2 : 3;  // Qwen3.5 has a gate.
  Count count{hidden * spec.vocabulary * (spec.tied_head ? 1 : 2), 2 * hidden};
  if (spec.ropes.empty()) count.matrices += hidden * spec.max_positions;
  for (const engine::LayerSpec& layer : spec.layers) {
    count.matrices += layer.mixer == engine::Mixer::kAttention
                          ? hidden * (query_matrices * q + 2 * kv)
                          : hidden * (2 * keys + 3 * values + 2 * delta.value_heads) +
                                (2 * keys + values) * delta.convolution;
    count.matrices += layer.has_experts ? hidden * spec.experts.count * (3 * spec.experts.inner + 1)
                                        : hidden * inner * mlp_matrices;
    count.others += 6 * hidden + 2 * inner + 3 * (q + kv + values);
  }
  return count;
}

void check_rope(const DecoderSpec& spec, const engine::Rope& rope) {
  const size_t pairs = rope.frequencies.size();
  MUSTER_CHECK(pairs >= 1 && 2 * pairs <= static_cast<size_t>(spec.head_dim));
  MUSTER_CHECK(rope.long_frequencies.size() == (spec.long_rope_after == 0 ? 0 : pairs));
  MUSTER_CHECK(std::isfinite(rope.scale));
  for (const auto* frequencies : {&rope.frequencies, &rope.long_frequencies}) {
    for (const float frequency : *frequencies)
      MUSTER_CHECK(std::isfinite(frequency) && frequency >= 0);
  }
}

void check_layer(const DecoderSpec& spec, const engine::LayerSpec& layer) {
  MUSTER_CHECK(layer.window >= 0 && layer.rope >= -1 && layer.rope < std::ssize(spec.ropes));
  if (layer.has_experts) {
    MUSTER_CHECK(spec.experts.active >= 1 && spec.experts.active <= spec.experts.count);
  }
  if (layer.mixer == engine::Mixer::kDeltaNet) {
    MUSTER_CHECK(spec.delta_net.value_heads % spec.delta_net.key_heads == 0);
  }
}

void check_spec(const DecoderSpec& spec) {
  for (const int64_t size : {spec.hidden, spec.inner, spec.vocabulary, spec.heads, spec.kv_heads,
                             spec.head_dim, spec.max_positions}) {
    MUSTER_CHECK(size >= 1);
  }
  MUSTER_CHECK(engine::find_family(spec.family) != nullptr && !spec.layers.empty());
  MUSTER_CHECK(spec.heads % spec.kv_heads == 0);
  MUSTER_CHECK(spec.norm != engine::Norm::kLayer || spec.heads * spec.head_dim == spec.hidden);
  MUSTER_CHECK(spec.norm_epsilon >= 0 && spec.norm_epsilon <= 1);
  MUSTER_CHECK(spec.attention_scale > 0 && spec.attention_scale <= 1);
  for (const engine::Rope& rope : spec.ropes) check_rope(spec, rope);
  for (const engine::LayerSpec& layer : spec.layers) check_layer(spec, layer);
  const Count count = count_parameters(spec);
  const long double parameters = spec.parameters();
  MUSTER_CHECK(parameters > count.matrices && parameters <= count.matrices + count.others);
  MUSTER_CHECK(parameters < 0x1p58L);
}

}  // namespace

void run(std::string_view input) {
  const auto config = parse_json(input, kMostBytes);
  if (!config) return;
  Result<DecoderSpec> spec;
  const size_t memory = peak_bytes([&] { spec = engine::decoder_spec_from(*config); });
  MUSTER_CHECK(memory <= kMemory + kMemoryPerByte * input.size());
  if (spec) return check_spec(*spec);
  const std::string& why = spec.error().message;
  MUSTER_CHECK(spec.error().code == Code::kDataLoss || spec.error().code == Code::kUnsupported);
  const bool names_it = why.starts_with("config.json: ") || why.ends_with(" must be a string");
  MUSTER_CHECK(names_it && why.find('\n') == std::string::npos);
}

std::vector<std::string> seeds() {
  return {
      R"({"model_type":"llama"})",
      R"({"model_type":"gpt_neox"})",
      R"({"model_type":"llama","hidden_size":576,"intermediate_size":1536,"num_hidden_layers":30,)"
      R"("num_attention_heads":9,"num_key_value_heads":3,"vocab_size":49152,"head_dim":64,)"
      R"("max_position_embeddings":8192,"rms_norm_eps":1e-05,"rope_theta":100000,)"
      R"("tie_word_embeddings":true,"bos_token_id":1,"eos_token_id":[2,3],"torch_dtype":"bfloat16"})",
      R"({"model_type":"llama","hidden_size":64,"num_attention_heads":4,"rope_theta":500000.0,)"
      R"("rope_scaling":{"factor":32.0,"high_freq_factor":4.0,"low_freq_factor":1.0,)"
      R"("original_max_position_embeddings":8192,"rope_type":"llama3"}})",
      R"({"model_type":"llama","rope_scaling":{"type":"linear","factor":2},"head_dim":null})",
      R"({"model_type":"gpt_neox","hidden_size":128,"intermediate_size":512,"num_hidden_layers":6,)"
      R"("num_attention_heads":4,"vocab_size":50304,"rotary_pct":0.25,"rotary_emb_base":10000,)"
      R"("layer_norm_eps":1e-05,"use_parallel_residual":true,"attention_bias":true,)"
      R"("hidden_act":"gelu","rope_parameters":{"partial_rotary_factor":0.5,"rope_theta":1e4}})",
      R"({"model_type":"gpt2","n_embd":64,"n_head":4,"n_inner":null,"n_positions":128,)"
      R"("activation_function":"gelu_new","scale_attn_weights":true})",
      R"({"model_type":"qwen2","use_sliding_window":true,"sliding_window":8,"max_window_layers":2,)"
      R"("rope_scaling":{"type":"yarn","factor":4.0,"original_max_position_embeddings":64,)"
      R"("beta_fast":32,"beta_slow":1,"mscale":1.0,"mscale_all_dim":0.5,"truncate":false}})",
      R"({"model_type":"qwen3","num_hidden_layers":2,"head_dim":8,"use_sliding_window":true,)"
      R"("layer_types":["sliding_attention","full_attention"]})",
      R"({"model_type":"mistral","sliding_window":null})",
      R"({"model_type":"mixtral","num_local_experts":4,"num_experts_per_tok":2})",
      R"({"model_type":"qwen3_moe","num_experts":8,"moe_intermediate_size":16,)"
      R"("decoder_sparse_step":2,"mlp_only_layers":[1,3],"norm_topk_prob":true})",
      R"({"model_type":"gemma2","query_pre_attn_scalar":144,"attn_logit_softcapping":50.0})",
      R"({"model_type":"gemma3_text","rope_parameters":{"sliding_attention":{"rope_theta":1e4},)"
      R"("full_attention":{"rope_type":"linear","factor":8.0}}})",
      R"({"model_type":"gemma3","text_config":{"sliding_window_pattern":2,"head_dim":8,)"
      R"("rope_local_base_freq":100,"rope_scaling":{"rope_type":"linear","factor":8.0}}})",
      R"({"model_type":"phi3","hidden_size":16,"num_attention_heads":2,"partial_rotary_factor":0.5,)"
      R"("original_max_position_embeddings":64,)"
      R"("rope_scaling":{"type":"longrope","short_factor":[1,1.5],"long_factor":[2,8.0]}})",
      R"({"model_type":"olmo2","attention_bias":true})",
      R"({"model_type":"olmo3","rope_scaling":{"rope_type":"yarn","factor":8,"attention_factor":1.2}})",
      R"({"model_type":"smollm3","num_hidden_layers":2,"no_rope_layers":[1,0]})",
      R"({"model_type":"qwen3_5_text","full_attention_interval":2,"linear_num_key_heads":2,)"
      R"("linear_num_value_heads":4,"linear_key_head_dim":8,"linear_conv_kernel_dim":4})",
      R"({"model_type":"qwen3_5","text_config":{"rope_parameters":{"mrope_section":[11,11,10]}}})"};
}

std::vector<std::string> words() {
  std::vector<std::string> out;
  for (const char* key : {"model_type",
                          "hidden_size",
                          "intermediate_size",
                          "num_hidden_layers",
                          "num_attention_heads",
                          "num_key_value_heads",
                          "head_dim",
                          "vocab_size",
                          "max_position_embeddings",
                          "n_positions",
                          "rope_theta",
                          "rope_scaling",
                          "rope_parameters",
                          "rope_type",
                          "factor",
                          "low_freq_factor",
                          "high_freq_factor",
                          "original_max_position_embeddings",
                          "partial_rotary_factor",
                          "rotary_pct",
                          "rotary_emb_base",
                          "rms_norm_eps",
                          "layer_norm_eps",
                          "hidden_act",
                          "attention_bias",
                          "mlp_bias",
                          "tie_word_embeddings",
                          "quantization_config",
                          "eos_token_id",
                          "layer_types",
                          "sliding_window",
                          "text_config",
                          "num_experts",
                          "no_rope_layer_interval"}) {
    out.push_back(",\"" + std::string(key) + "\":");
  }
  for (const char* value : {"\"llama3\"", "\"linear\"", "\"yarn\"", "\"linear_attention\"", "1e30",
                            "1e-30", "1000000", "4096"}) {
    out.emplace_back(value);
  }
  for (const engine::Family* family : engine::all_families()) out.emplace_back(family->model_type);
  return out;
}

const Registration kRegistration("config_json", {run, seeds, words});

}  // namespace muster::fuzz::config_json_target
