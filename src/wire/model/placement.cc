#include "wire/model/placement.h"

#include <algorithm>
#include <functional>
#include <numeric>
#include <utility>

#include "wire/model/model_needs.h"

namespace muster::wire {

std::vector<std::vector<int>> group_cards(const pb::Engine& engine, uint64_t bytes,
                                          const std::multiset<int>& failed) {
  std::vector<int> cards(static_cast<size_t>(engine.card_free_bytes_size()));
  std::iota(cards.begin(), cards.end(), 0);
  const auto room_of = [&](int card) { return card_room(engine.card_free_bytes(card)); };
  std::ranges::stable_sort(cards, std::greater(), room_of);
  std::ranges::stable_sort(cards, {}, [&](int card) { return failed.count(card); });
  std::vector<std::vector<int>> copies;
  std::vector<int> group;
  uint64_t room = 0;
  for (const int card : cards) {
    if (room_of(card) == 0) continue;
    group.push_back(card);
    room += room_of(card);
    if (room < bytes) continue;
    // A large card that has failed comes late, and may make smaller ones unnecessary.
    while (group.size() > 1 && room - room_of(group.front()) >= bytes) {
      room -= room_of(group.front());
      group.erase(group.begin());
    }
    std::ranges::sort(group);
    copies.push_back(std::exchange(group, {}));
    room = 0;
  }
  return copies;
}

bool generates(const pb::ModelPin& model) {
  return std::count(model.features().begin(), model.features().end(), pb::FEATURE_GENERATION) > 0;
}

std::vector<Placement> placements(const pb::Abilities& abilities, const pb::ModelPin& model) {
  std::vector<Placement> found;
  for (const pb::Engine& engine : abilities.offers()) {
    if (!can_run(engine, model)) continue;
    auto copies = engine.on_gpu() ? group_cards(engine, weight_memory(model, engine))
                                  : std::vector<std::vector<int>>(1);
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
