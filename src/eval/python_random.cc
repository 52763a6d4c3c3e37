#include "eval/python_random.h"

#include <algorithm>
#include <array>
#include <bit>
#include <numeric>
#include <unordered_set>

#include "base/check.h"

namespace muster::eval {
namespace {

// A seed sequence that gives std::mt19937 the state which CPython derives from an integer.
struct PythonSeed {
  using result_type = uint32_t;
  static constexpr uint32_t kWords = std::mt19937::state_size;
  uint64_t seed;

  template <typename Iterator>
  void generate(Iterator out, Iterator /*end*/) const {
    std::array<uint32_t, kWords> state{19650218};
    const auto folded = [&](uint32_t i) { return state[i - 1] ^ (state[i - 1] >> 30); };
    for (uint32_t i = 1; i < kWords; ++i) state[i] = 1812433253U * folded(i) + i;

    uint32_t at = 1;
    const auto store = [&](uint32_t word) {
      state[at] = word;
      if (++at < kWords) return;
      state[0] = word;
      at = 1;
    };
    const uint32_t key_words = seed >> 32 == 0 ? 1 : 2;
    for (uint32_t step = 0; step < kWords; ++step) {
      const uint32_t k = step % key_words;
      store((state[at] ^ (folded(at) * 1664525U)) + static_cast<uint32_t>(seed >> (32 * k)) + k);
    }
    for (uint32_t step = 1; step < kWords; ++step) {
      store((state[at] ^ (folded(at) * 1566083941U)) - at);
    }
    state[0] = 0x80000000U;
    std::copy(state.begin(), state.end(), out);
  }
};

std::mt19937 engine_seeded_as_python(uint64_t seed) {
  PythonSeed sequence{seed};
  return std::mt19937(sequence);
}

// CPython shuffles a copy of a population up to this size, and redraws duplicates in a larger one.
size_t largest_shuffled_population(size_t count) {
  constexpr size_t kBase = 21;
  if (count <= 5) return kBase;
  size_t power = 1;
  while (power < 3 * count) power *= 4;
  return kBase + power;
}

}  // namespace

PythonRandom::PythonRandom(uint64_t seed) : engine_(engine_seeded_as_python(seed)) {}

size_t PythonRandom::below(size_t size) {
  MUSTER_CHECK(size >= 1 && size <= UINT32_MAX);
  const int unused_bits = std::countl_zero(static_cast<uint32_t>(size));
  for (;;) {
    const size_t drawn = engine_() >> unused_bits;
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
  std::unordered_set<size_t> seen;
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
