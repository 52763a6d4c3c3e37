#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace muster::engine {

// Numbers distinct strings 0, 1, 2, ... in the order of insertion. It is a hash table with open
// addressing and no allocation per entry. The strings must total less than 4 GiB.
class StringTable {
 public:
  static constexpr size_t kAbsent = SIZE_MAX;

  // Returns the number of `text`, which is the previous size() if the text is new.
  size_t insert(std::string_view text);
  // Returns the number of `text`, or kAbsent.
  [[nodiscard]] size_t find(std::string_view text) const;
  void reserve(size_t count);

  // Valid until the next insert().
  [[nodiscard]] std::string_view operator[](size_t number) const {
    return {bytes_.data() + offsets_[number], offsets_[number + 1] - offsets_[number]};
  }
  [[nodiscard]] size_t size() const { return offsets_.size() - 1; }

 private:
  static constexpr uint32_t kFree = UINT32_MAX;
  struct Slot {
    uint32_t hash = 0, number = kFree;
  };
  // The slot that holds `text`, or the free one where it belongs.
  [[nodiscard]] size_t position(std::string_view text, uint32_t hash) const;

  std::string bytes_;
  std::vector<uint32_t> offsets_ = {0};
  std::vector<Slot> slots_ = std::vector<Slot>(16);  // A power of two, at most half full.
};

}  // namespace muster::engine
