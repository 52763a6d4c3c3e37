#pragma once

#include <span>
#include <string_view>

#include "engine/families/config.h"
#include "engine/families/decoder_spec.h"
#include "engine/families/decoder_weights.h"
#include "engine/families/stored_names.h"
#include "engine/families/weight_reader.h"

namespace muster::engine {

// Everything that differs between model families. Each is defined in the file of its name.
struct Family {
  std::string_view model_type;
  void (*read_config)(Config& config, DecoderSpec& spec);
  // Names are relative to the layer. The weights may depend on `layer` only through its mixer and
  // has_experts, since DecoderSpec::parameters() counts each such kind once.
  LayerWeights (*read_layer)(WeightReader& reader, const DecoderSpec& spec, const LayerSpec& layer);
  WeightNames names;
  float norm_offset = 0;  // 1 if the checkpoint stores w for the factor 1 + w.
  // Whether the model digest leaves out tensors that are not used. Only for llama and gpt_neox,
  // whose digests are stored in pools (python/muster/engine/model/stored_names.py).
  bool digests_only_used = false;
};

extern const Family kGemma2, kGemma3, kGemma3Text, kGpt2, kGptNeox, kLlama, kMistral, kMixtral,
    kOlmo2, kOlmo3, kPhi3, kQwen2, kQwen3, kQwen35, kQwen35Text, kQwen3Moe, kSmolLm3;

// In the order of their model types.
std::span<const Family* const> all_families();
// Null if the engine does not implement this model type.
const Family* find_family(std::string_view model_type);
// `spec` must have been read from a configuration.
const Family& family_of(const DecoderSpec& spec);

}  // namespace muster::engine
