#pragma once

#include <cstdint>
#include <set>
#include <string>
#include <vector>

#include "wire/pb.h"

namespace muster::wire {

// One way for a worker to run a model.
struct Placement {
  std::string engine;
  // The cards of each copy of the model. On the CPU there is one copy, without cards.
  std::vector<std::vector<int>> copies;

  [[nodiscard]] bool on_gpu() const { return !copies.front().empty(); }
};

// Divides the engine's cards into groups with `bytes` of card_room() each. It starts with the cards
// that occur least often in `failed`, and among those with the emptiest.
std::vector<std::vector<int>> group_cards(const pb::Engine& engine, uint64_t bytes,
                                          const std::multiset<int>& failed = {});

// The cards of each copy of the model. Every group holds the weights. As far as the cards suffice,
// a group also has tensor_parallel_size cards, or without that option room for the KV cache of
// kMinBatchTexts texts of the job's full length. Until one fails, 2, 4, 8 or 16 equal cards form
// equal groups.
//
// A packed model's group has room for one such text. One that exceeds the cards gets all of them,
// and keeps the rest in RAM.
inline constexpr uint64_t kMinBatchTexts = 8;
std::vector<std::vector<int>> copies_on_cards(const pb::Engine& engine, const pb::ModelPin& model,
                                              const std::multiset<int>& failed = {});

// The room of cards that share a model evenly, as in vLLM. The fullest card sets the limit.
uint64_t even_room(const pb::Engine& engine, const std::vector<int>& cards);

bool generates(const pb::ModelPin& model);

// In the order in which a worker tries them: GPUs before the CPU, and on GPUs an engine for
// generation first if the job generates.
std::vector<Placement> placements(const pb::Abilities& abilities, const pb::ModelPin& model);

}  // namespace muster::wire
