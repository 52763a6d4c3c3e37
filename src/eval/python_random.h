#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <vector>

namespace muster::eval {

// The same sequence as CPython's random.Random(seed), from which lm-eval takes few-shot examples
// and bootstrap resamples. The methods return indices into the population.
//
// Source: M. Matsumoto, T. Nishimura, ACM TOMACS 8(1), 1998, with their seeding by array of 2002.
class PythonRandom {
 public:
  explicit PythonRandom(uint64_t seed);

  // random(): uniform in [0, 1), with 53 bits.
  double random() {
    const auto high = next_word() >> 5;
    const auto low = next_word() >> 6;
    return (high * 67108864.0 + low) / 9007199254740992.0;
  }

  // randrange(size), for 1 <= size < 2^32 (checked).
  size_t below(size_t size);

  // sample(range(size), count): without replacement. count <= size (checked).
  std::vector<size_t> sample(size_t size, size_t count);

  // choices(range(size), k=count): with replacement. size >= 1 (checked).
  std::vector<size_t> choices(size_t size, size_t count);

 private:
  static constexpr uint32_t kWords = 624;

  uint32_t next_word() {
    if (used_ == kWords) twist();
    uint32_t word = state_[used_++];
    word ^= word >> 11;
    word ^= (word << 7) & 0x9d2c5680U;
    word ^= (word << 15) & 0xefc60000U;
    return word ^ (word >> 18);
  }
  void twist();

  std::array<uint32_t, kWords> state_{19650218};
  uint32_t used_ = kWords;
};

}  // namespace muster::eval
