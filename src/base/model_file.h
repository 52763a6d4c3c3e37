#pragma once

#include <algorithm>
#include <iterator>
#include <string_view>

// The names in a model's folder that may decide its answers. The engine opens files by these, and
// these are what is pinned and fetched: one that it read beside them could change unnoticed.
namespace muster::model_file {

constexpr char kConfig[] = "config.json";
constexpr char kTokenizer[] = "tokenizer.json", kTokenizerConfig[] = "tokenizer_config.json",
               kAddedTokens[] = "added_tokens.json", kSpecialTokens[] = "special_tokens_map.json";
// Weights in one file, or the index of those in several.
constexpr char kWeights[] = "model.safetensors", kWeightsIndex[] = "model.safetensors.index.json";
// Says that a PEFT adapter belongs to the model. None is applied: such a model is refused.
constexpr char kAdapter[] = "adapter_config.json";

// Of those above, or weights under another name.
inline bool is_one(std::string_view name) {
  constexpr std::string_view kNamed[] = {
      kConfig, kTokenizer, kTokenizerConfig, kAddedTokens, kSpecialTokens, kWeightsIndex, kAdapter};
  return name.ends_with(".safetensors") ||
         std::find(std::begin(kNamed), std::end(kNamed), name) != std::end(kNamed);
}

}  // namespace muster::model_file
