#include "engine/tokenizer/string_table.h"

#include <bit>
#include <functional>

namespace muster::engine {
namespace {

uint32_t hash_of_text(std::string_view text) {
  return static_cast<uint32_t>(std::hash<std::string_view>()(text));
}

}  // namespace

size_t StringTable::position(std::string_view text, uint32_t hash) const {
  const size_t mask = slots_.size() - 1;
  for (size_t at = hash & mask;; at = (at + 1) & mask) {
    const Slot& slot = slots_[at];
    if (slot.number == kFree || (slot.hash == hash && (*this)[slot.number] == text)) return at;
  }
}

size_t StringTable::find(std::string_view text) const {
  const uint32_t number = slots_[position(text, hash_of_text(text))].number;
  return number == kFree ? kAbsent : number;
}

size_t StringTable::insert(std::string_view text) {
  reserve(size() + 1);
  const uint32_t hash = hash_of_text(text);
  Slot& slot = slots_[position(text, hash)];
  if (slot.number == kFree) {
    slot = {hash, static_cast<uint32_t>(size())};
    bytes_ += text;
    offsets_.push_back(static_cast<uint32_t>(bytes_.size()));
  }
  return slot.number;
}

void StringTable::reserve(size_t count) {
  if (2 * count <= slots_.size()) return;
  std::vector<Slot> previous(std::bit_ceil(2 * count));
  previous.swap(slots_);
  for (const Slot& slot : previous) {
    if (slot.number != kFree) slots_[position((*this)[slot.number], slot.hash)] = slot;
  }
}

}  // namespace muster::engine
