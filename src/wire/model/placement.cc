#include "wire/model/placement.h"

#include <algorithm>
#include <functional>
#include <numeric>
#include <utility>

#include "wire/model/model_needs.h"

namespace muster::wire {
namespace {

std::vector<std::vector<int>> copies_on_cards(const pb::Engine& engine, const pb::ModelPin& model) {
  std::vector<int> cards(static_cast<size_t>(engine.card_free_bytes_size()));
  std::iota(cards.begin(), cards.end(), 0);
  const auto room_of = [&](int card) { return card_room(engine.card_free_bytes(card)); };
  std::ranges::stable_sort(cards, std::greater(), room_of);
  std::vector<std::vector<int>> copies;
  std::vector<int> group;
  uint64_t room = 0;
  for (const int card : cards) {
    if (room_of(card) == 0) break;
    group.push_back(card);
    room += room_of(card);
    if (room < weight_memory(model, engine)) continue;
    std::ranges::sort(group);
    copies.push_back(std::exchange(group, {}));
    room = 0;
  }
  return copies;
}

}  // namespace

bool generates(const pb::ModelPin& model) {
  return std::count(model.features().begin(), model.features().end(), pb::FEATURE_GENERATION) > 0;
}

std::vector<Placement> placements(const pb::Abilities& abilities, const pb::ModelPin& model) {
  std::vector<Placement> found;
  for (const pb::Engine& engine : abilities.offers()) {
    if (!can_run(engine, model)) continue;
    auto copies =
        engine.on_gpu() ? copies_on_cards(engine, model) : std::vector<std::vector<int>>(1);
    if (!copies.empty()) found.push_back({engine.name(), std::move(copies)});
  }
  std::ranges::stable_sort(found, {}, [&](const Placement& placement) {
    const EngineSpec* spec = find_engine(placement.engine);
    const bool is_for_generation = spec != nullptr && spec->is_for_generation;
    return std::pair(!placement.on_gpu(), is_for_generation != generates(model));
  });
  return found;
}

}  // namespace muster::wire
