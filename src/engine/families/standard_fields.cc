#include "engine/families/standard_fields.h"

#include <algorithm>
#include <cmath>

namespace muster::engine {
namespace {

bool is_share(const Json& value) { return value.is_number_float() && value >= 0.0 && value <= 1.0; }
bool is_token(const Json& value) { return value.is_number_integer(); }
bool is_token_or_null(const Json& value) { return value.is_null() || is_token(value); }
bool are_tokens(const Json& value) {
  if (!value.is_array()) return is_token_or_null(value);
  return std::all_of(value.begin(), value.end(), is_token);
}

constexpr JsonType kTokenOrNull{"a whole number or null", is_token_or_null};
constexpr JsonField kUnusedFields[] = {
    {"use_cache", json_type::kFlag, false},
    {"initializer_range", {"a number from 0.0 to 1.0", is_share}, false},
    {"bos_token_id", kTokenOrNull, false},
    {"eos_token_id", {"a whole number, a list of them, or null", are_tokens}, false},
    {"pad_token_id", kTokenOrNull, false}};

// A size that is `derived` from others if the family has no default for it.
int64_t read_derived_size(Config& config, const char* key, int64_t fixed, int64_t derived,
                          int64_t max) {
  if (fixed != 0) return config.whole(key, fixed, max);
  return config.is_null(key) ? derived : config.whole(key, derived, max);
}

}  // namespace

void check_general_fields(Config& config) {
  for (const char* key : {"quantization_config", "transformers_weights", "per_layer_config"}) {
    config.expect_null(key);
  }
  // transformers reads one of these files instead of config.json.
  if (!config.value("configuration_files").empty()) config.refuse("configuration_files");
  config.expect("is_causal", true);  // Null acts as false.
  config.expect_types(kUnusedFields);
}

Config text_config(Config& config, const char* model_type) {
  if (!config.value("text_config").is_object()) config.refuse("text_config");
  Config text = config.part("text_config", config.value("text_config"));
  text.expect("model_type", model_type);
  check_general_fields(text);
  return text;
}

void read_sizes(Config& config, const DefaultSizes& defaults, DecoderSpec& spec) {
  spec.hidden = config.whole("hidden_size", defaults.hidden, size_limit::kHidden);
  spec.inner = config.whole("intermediate_size", defaults.inner, size_limit::kInner);
  spec.layers.resize(config.whole("num_hidden_layers", defaults.layers, size_limit::kLayers));
  spec.heads = config.whole("num_attention_heads", defaults.heads, size_limit::kHeads);
  spec.kv_heads = spec.heads;
  spec.vocabulary = config.whole("vocab_size", defaults.vocabulary, size_limit::kVocabulary);
  if (defaults.heads_divide_hidden && spec.hidden % spec.heads != 0) {
    config.refuse("num_attention_heads", spec.heads);
  }
  // lm-eval prefers n_positions. It never reaches n_ctx, since these classes always have
  // max_position_embeddings.
  const int64_t positions =
      config.whole("max_position_embeddings", defaults.positions, size_limit::kPositions);
  spec.max_positions = config.whole("n_positions", positions, size_limit::kPositions);
}

void set_head_dim(Config& config, int64_t head_dim, DecoderSpec& spec) {
  spec.head_dim = std::clamp<int64_t>(head_dim, 1, size_limit::kHeadDim);
  if (spec.head_dim != head_dim) config.refuse("head_dim", head_dim);
  spec.attention_scale = 1 / std::sqrt(static_cast<double>(spec.head_dim));
}

void read_llama_fields(Config& config, const DefaultSizes& defaults, double epsilon, bool tied,
                       DecoderSpec& spec) {
  read_sizes(config, defaults, spec);
  spec.kv_heads = read_derived_size(config, "num_key_value_heads", defaults.kv_heads, spec.heads,
                                    size_limit::kHeads);
  if (spec.heads % spec.kv_heads != 0) config.refuse("num_key_value_heads", spec.kv_heads);
  const int64_t head_dim = read_derived_size(config, "head_dim", defaults.head_dim,
                                             spec.hidden / spec.heads, size_limit::kHeadDim);
  set_head_dim(config, head_dim, spec);
  spec.tied_head = config.flag("tie_word_embeddings", tied);
  spec.norm_epsilon = config.real("rms_norm_eps", epsilon, 0, 1);
}

Activation read_gelu(Config& config, const char* key) {
  const Json& name = config.value(key);
  if (name == "gelu") return Activation::kGelu;
  if (name != "gelu_new") config.expect(key, "gelu_pytorch_tanh");
  return Activation::kGeluTanh;
}

int64_t read_window(Config& config, int64_t otherwise) {
  constexpr char kKey[] = "sliding_window";
  if (config.contains(kKey) && config.is_null(kKey)) return 0;
  return config.whole(kKey, otherwise, size_limit::kPositions);
}

int64_t read_optional_window(Config& config, int64_t otherwise) {
  return config.flag("use_sliding_window", false) ? read_window(config, otherwise) : 0;
}

void set_uniform_window(Config& config, int64_t window, DecoderSpec& spec) {
  // With this field, even a null one, transformers loads a Mistral as another family.
  if (config.contains("layer_types")) config.refuse("layer_types");
  for (LayerSpec& layer : spec.layers) layer.window = window;
}

std::vector<bool> layers_of_type(Config& config, const DecoderSpec& spec, const char* type,
                                 const LayerRule& otherwise) {
  const Json& types = config.value("layer_types");
  const bool is_listed = types.is_array() && types.size() == spec.layers.size();
  if (!is_listed) config.expect_null("layer_types");
  std::vector<bool> matches(spec.layers.size());
  for (size_t i = 0; i < matches.size(); ++i) {
    matches[i] = is_listed ? types[i] == type : otherwise(static_cast<int64_t>(i));
    if (is_listed && !matches[i] && types[i] != "full_attention") config.refuse("layer_types");
  }
  return matches;
}

void read_sliding_layers(Config& config, int64_t window, const LayerRule& otherwise,
                         DecoderSpec& spec) {
  const std::vector<bool> slides = layers_of_type(config, spec, "sliding_attention", otherwise);
  for (size_t i = 0; i < slides.size(); ++i) {
    if (!slides[i]) continue;
    if (window == 0) config.refuse("sliding_window");
    spec.layers[i].window = window;
  }
}

ExpertsSpec read_experts(Config& config, const char* count_key, const ExpertsSpec& defaults) {
  ExpertsSpec experts = defaults;
  experts.count = config.whole(count_key, defaults.count, size_limit::kExperts);
  experts.active = config.whole("num_experts_per_tok", defaults.active, size_limit::kExperts);
  if (experts.active > experts.count) config.refuse("num_experts_per_tok", experts.active);
  if (experts.count * experts.inner > size_limit::kInnerOfAllExperts) {
    config.refuse(count_key, experts.count);
  }
  return experts;
}

}  // namespace muster::engine
