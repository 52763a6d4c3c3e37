#include "engine/families/decoder_weights.h"

#include <cstdint>
#include <utility>

#include "engine/families/family.h"
#include "engine/families/weight_reader.h"

namespace muster::engine {
namespace {

// Ties as transformers does. If the checkpoint has both tables, each is used whatever config.json
// says. If it has one, a tied model uses it for both.
void read_tables(WeightReader& reader, const DecoderSpec& spec, DecoderWeights& weights) {
  const WeightNames& names = family_of(spec).names;
  const WeightReader::Shape table = {spec.vocabulary, spec.hidden};
  const bool has_head = reader.has(names.head);
  if (spec.tied_head && !(has_head && reader.has(names.embedding))) {
    weights.embedding = reader.matrix(has_head ? names.head : names.embedding, table);
    weights.head = weights.embedding;
    return;
  }
  weights.embedding = reader.matrix(names.embedding, table);
  weights.head = reader.matrix(names.head, table);
}

DecoderWeights read_outside_layers(WeightReader& reader, const DecoderSpec& spec) {
  const WeightNames& names = family_of(spec).names;
  DecoderWeights weights;
  read_tables(reader, spec, weights);
  if (!names.positions.empty()) {
    weights.positions = reader.matrix(names.positions, {spec.max_positions, spec.hidden});
  }
  weights.final_norm = reader.norm(std::string(names.final_norm));
  return weights;
}

}  // namespace

Result<DecoderWeights> read_weights(const DecoderSpec& spec, const Checkpoint& checkpoint,
                                    TensorsByName& digested) {
  const Family& family = family_of(spec);
  WeightReader reader(spec, &checkpoint);
  DecoderWeights weights = read_outside_layers(reader, spec);
  for (size_t i = 0; i < spec.layers.size() && reader.status(); ++i) {
    reader.enter(std::string(family.names.layers).append(std::to_string(i)).append("."));
    weights.layers.push_back(family.read_layer(reader, spec, spec.layers[i]));
  }
  MUSTER_TRY_STATUS(reader.status());
  digested = reader.used();
  for (const auto& [name, tensor] : checkpoint.tensors()) {
    if (reader.used().contains(name)) continue;
    weights.unused.push_back(name);
    if (!family.digests_only_used) digested.emplace(name, &tensor);
  }
  return weights;
}

int64_t DecoderSpec::parameters() const {
  WeightReader counter(*this, nullptr);
  read_outside_layers(counter, *this);
  int64_t total = counter.parameters();
  std::map<std::pair<Mixer, bool>, int64_t> by_kind;
  for (const LayerSpec& layer : layers) {
    int64_t& count = by_kind[{layer.mixer, layer.has_experts}];
    if (count == 0) {
      const int64_t before = counter.parameters();
      family_of(*this).read_layer(counter, *this, layer);
      count = counter.parameters() - before;
    }
    total += count;
  }
  return total;
}

}  // namespace muster::engine
