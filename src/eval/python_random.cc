#include "eval/python_random.h"

#include <bit>
#include <numeric>
#include <set>

#include "base/check.h"

namespace muster::eval {
namespace {

// CPython shuffles a copy of a population up to this size, and redraws duplicates in a larger one.
size_t largest_shuffled_population(size_t count) {
  constexpr size_t kBase = 21;
  if (count <= 5) return kBase;
  size_t power = 1;
  while (power < 3 * count) power *= 4;
  return kBase + power;
}

}  // namespace

PythonRandom::PythonRandom(uint64_t seed) {
  const auto folded = [&](uint32_t i) { return state_[i - 1] ^ (state_[i - 1] >> 30); };
  for (uint32_t i = 1; i < kWords; ++i) state_[i] = 1812433253U * folded(i) + i;

  uint32_t at = 1;
  const auto store = [&](uint32_t word) {
    state_[at] = word;
    if (++at < kWords) return;
    state_[0] = word;
    at = 1;
  };
  const uint32_t key_words = seed >> 32 == 0 ? 1 : 2;
  for (uint32_t step = 0; step < kWords; ++step) {
    const uint32_t k = step % key_words;
    store((state_[at] ^ (folded(at) * 1664525U)) + static_cast<uint32_t>(seed >> (32 * k)) + k);
  }
  for (uint32_t step = 1; step < kWords; ++step) {
    store((state_[at] ^ (folded(at) * 1566083941U)) - at);
  }
  state_[0] = 0x80000000U;
}

void PythonRandom::twist() {
  constexpr uint32_t kOffset = 397;
  const auto wrapped = [](uint32_t i) { return i < kWords ? i : i - kWords; };
  for (uint32_t i = 0; i < kWords; ++i) {
    const uint32_t joined = (state_[i] & 0x80000000U) | (state_[wrapped(i + 1)] & 0x7fffffffU);
    state_[i] = state_[wrapped(i + kOffset)] ^ (joined >> 1) ^ ((joined & 1) * 0x9908b0dfU);
  }
  used_ = 0;
}

size_t PythonRandom::below(size_t size) {
  MUSTER_CHECK(size >= 1 && size <= UINT32_MAX);
  const int unused_bits = std::countl_zero(static_cast<uint32_t>(size));
  for (;;) {
    const size_t drawn = next_word() >> unused_bits;
    if (drawn < size) return drawn;
  }
}

std::vector<size_t> PythonRandom::sample(size_t size, size_t count) {
  MUSTER_CHECK(count <= size);
  std::vector<size_t> drawn;
  drawn.reserve(count);
  if (size <= largest_shuffled_population(count)) {
    std::vector<size_t> rest(size);
    std::iota(rest.begin(), rest.end(), size_t{0});
    while (drawn.size() < count) {
      size_t& slot = rest[below(rest.size())];
      drawn.push_back(slot);
      slot = rest.back();
      rest.pop_back();
    }
    return drawn;
  }
  std::set<size_t> seen;
  while (drawn.size() < count) {
    if (const size_t index = below(size); seen.insert(index).second) drawn.push_back(index);
  }
  return drawn;
}

std::vector<size_t> PythonRandom::choices(size_t size, size_t count) {
  MUSTER_CHECK(size >= 1);
  std::vector<size_t> drawn(count);
  for (size_t& index : drawn) index = static_cast<size_t>(random() * static_cast<double>(size));
  return drawn;
}

}  // namespace muster::eval
