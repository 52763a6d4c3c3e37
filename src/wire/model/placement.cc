#include "wire/model/placement.h"

#include <algorithm>
#include <bit>
#include <functional>
#include <numeric>
#include <utility>

#include "wire/model/model_needs.h"

namespace muster::wire {
namespace {

using CardGroups = std::vector<std::vector<int>>;

// Of one text of the job's full length. A pin comes from a client, so nothing may overflow.
uint64_t cache_memory(const pb::ModelPin& model) {
  constexpr uint64_t kMaxValues = uint64_t{1} << 28, kMaxTokens = uint64_t{1} << 24;
  const uint64_t tokens = std::min<uint64_t>(model.text_tokens(), kMaxTokens);
  return (model.dtype() == "float32" ? 4 : 2) *
         (std::min(model.cache_values_per_token(), kMaxValues) * tokens +
          std::min(model.window_values_per_token(), kMaxValues) *
              std::min<uint64_t>(tokens, model.window_tokens()));
}

CardGroups groups_of_size(const pb::Engine& engine, size_t size, const std::multiset<int>& failed) {
  const CardGroups singles = group_cards(engine, 1, failed);
  size = std::min(size, singles.size());
  CardGroups groups(size == 0 ? 0 : singles.size() / size);
  for (size_t i = 0; i < groups.size() * size; ++i) groups[i / size].push_back(singles[i].front());
  for (std::vector<int>& group : groups) std::ranges::sort(group);
  return groups;
}

uint64_t total_room(const pb::Engine& engine) {
  uint64_t total = 0;
  for (const uint64_t free_bytes : engine.card_free_bytes()) total += card_room(free_bytes);
  return total;
}

// A small card beside a large one would take room away.
CardGroups groups_with_cache(const pb::Engine& engine, uint64_t bytes,
                             const std::multiset<int>& failed) {
  CardGroups groups = group_cards(engine, std::min(bytes, total_room(engine)), failed);
  std::erase_if(groups, [&](const std::vector<int>& group) {
    return std::ranges::any_of(
        group, [&](int card) { return even_room(engine, {card}) > even_room(engine, group); });
  });
  return groups;
}

// Groups of 3, 3 and 2 would be pipelines of unequal room, and one group of 3 would leave a card
// idle. Empty unless the cards are equal and their number is a power of two.
CardGroups equal_groups(const pb::Engine& engine, size_t min_size, uint64_t weights) {
  const CardGroups all = groups_of_size(engine, SIZE_MAX, {});
  if (all.empty() || !std::has_single_bit(all.front().size()) ||
      even_room(engine, all.front()) < total_room(engine) / 10 * 9)
    return {};
  const CardGroups groups = groups_of_size(engine, std::bit_ceil(min_size), {});
  const auto fits = [&](const std::vector<int>& group) {
    return even_room(engine, group) >= weights;
  };
  return std::ranges::all_of(groups, fits) ? groups : CardGroups();
}

}  // namespace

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

uint64_t even_room(const pb::Engine& engine, const std::vector<int>& cards) {
  uint64_t least = UINT64_MAX;
  for (const int card : cards) least = std::min(least, engine.card_free_bytes(card));
  return card_room(least) * cards.size();
}

std::vector<std::vector<int>> copies_on_cards(const pb::Engine& engine, const pb::ModelPin& model,
                                              const std::multiset<int>& failed) {
  const uint64_t weights = weight_memory(model, engine), cache = cache_memory(model);
  CardGroups copies;
  if (is_packed(model)) {
    constexpr uint64_t kIncludedCacheBytes = 1'000'000'000;  // In kCardWorkingBytes.
    const uint64_t bytes = weights + cache - std::min(cache, kIncludedCacheBytes);
    copies = group_cards(engine, std::min(bytes, total_room(engine)), failed);
  } else if (const uint32_t size = model.options().tensor_parallel_size(); size > 0) {
    copies = groups_of_size(engine, size, failed);
  } else if (cache > 0) {
    copies = groups_with_cache(engine, weights + kMinBatchTexts * cache, failed);
  }
  // llama.cpp divides a model by the cards' sizes, and leaves the rest in RAM.
  std::erase_if(copies, [&](const auto& copy) {
    return !is_packed(model) && even_room(engine, copy) < weights;
  });
  pb::Engine rest = engine;
  for (const std::vector<int>& copy : copies) {
    for (const int card : copy) rest.set_card_free_bytes(card, 0);
  }
  for (std::vector<int>& copy : group_cards(rest, weights, failed))
    copies.push_back(std::move(copy));
  size_t largest = 0;
  for (const std::vector<int>& copy : copies) largest = std::max(largest, copy.size());
  if (is_packed(model) || !failed.empty() || largest <= model.options().tensor_parallel_size())
    return copies;
  CardGroups equal = equal_groups(engine, largest, weights);
  if (equal.empty()) return copies;
  return equal;
}

bool generates(const pb::ModelPin& model) {
  return std::count(model.features().begin(), model.features().end(), pb::FEATURE_GENERATION) > 0;
}

std::vector<Placement> placements(const pb::Abilities& abilities, const pb::ModelPin& model) {
  std::vector<Placement> found;
  for (const pb::Engine& engine : offers_for(abilities, model)) {
    if (!can_run(engine, model)) continue;
    auto copies = engine.on_gpu() ? copies_on_cards(engine, model) : CardGroups(1);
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
