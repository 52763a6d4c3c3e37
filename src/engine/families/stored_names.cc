#include "engine/families/stored_names.h"

#include <algorithm>
#include <vector>

namespace muster::engine {

std::string stored_name(const Checkpoint& weights, const WeightNames& names,
                        const std::string& weight) {
  std::vector<std::string> stored = {weight, names.base + weight};
  if (weight.starts_with(names.base)) stored.push_back(weight.substr(names.base.size()));
  if (!names.older_head.empty() && weight == names.head + ".weight") {
    stored.push_back(names.older_head + ".weight");
  }
  std::erase_if(stored, [&](const std::string& one) { return weights.find(one) == nullptr; });
  return stored.empty() ? weight : *std::min_element(stored.begin(), stored.end());
}

std::string note_on_head(const DecoderSpec& spec, const Checkpoint& weights) {
  const WeightNames names = weight_names(spec.family);
  const std::string head = stored_name(weights, names, names.head + ".weight"),
                    embedding = stored_name(weights, names, names.embedding + ".weight");
  const TensorView *own = weights.find(head), *tied = weights.find(embedding);
  const bool has_both = spec.tied_head && own != nullptr && tied != nullptr;
  if (!has_both || (own->type == tied->type && own->bytes == tied->bytes)) return "";
  return "config.json ties " + head + " to " + embedding +
         ", but the checkpoint has another one: that one is used, as transformers does. lm-eval "
         "ties them all the same, and gives other scores until tie_word_embeddings is false";
}

}  // namespace muster::engine
