#include "engine/families/stored_names.h"

#include <algorithm>
#include <vector>

#include "engine/families/family.h"

namespace muster::engine {

std::string stored_name(const Checkpoint& checkpoint, const WeightNames& names,
                        std::string_view weight) {
  std::vector<std::string> candidates = {std::string(names.base).append(weight)};
  const auto add = [&](const std::string& name) {
    candidates.push_back(name);
    if (name.starts_with(names.base)) candidates.push_back(name.substr(names.base.size()));
  };
  add(std::string(weight));
  for (const NameAlias& alias : names.aliases) {
    const size_t at = weight.find(alias.part);
    if (at == std::string_view::npos) continue;
    add(std::string(weight).replace(at, alias.part.size(), alias.stored));
  }
  std::erase_if(candidates,
                [&](const std::string& one) { return checkpoint.find(one) == nullptr; });
  if (candidates.empty()) return std::string(weight);
  return *std::min_element(candidates.begin(), candidates.end());
}

std::string note_on_head(const DecoderSpec& spec, const Checkpoint& checkpoint) {
  const WeightNames& names = family_of(spec).names;
  const std::string head = stored_name(checkpoint, names, names.head),
                    embedding = stored_name(checkpoint, names, names.embedding);
  const TensorView *own = checkpoint.find(head), *tied = checkpoint.find(embedding);
  const bool has_both = spec.tied_head && own != nullptr && tied != nullptr;
  if (!has_both || (own->type == tied->type && own->bytes == tied->bytes)) return "";
  return "config.json ties " + head + " to " + embedding +
         ", but the checkpoint has another one: that one is used, as transformers does. lm-eval "
         "ties them all the same, and gives other scores until tie_word_embeddings is false";
}

}  // namespace muster::engine
