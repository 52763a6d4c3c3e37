#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>

namespace muster::web {

// Finds one phrase in many texts, and ignores the case of ASCII letters. Not thread-safe.
class TextFinder {
 public:
  // `phrase` is not empty.
  explicit TextFinder(std::string_view phrase);

  // The offset of its first occurrence, in bytes. `text` may be binary.
  std::optional<size_t> find_in(std::string_view text);
  [[nodiscard]] size_t phrase_bytes() const { return phrase_.size(); }

 private:
  std::string phrase_;  // In lower case.
  std::string buffer_;  // Kept between calls, to save allocations.
};

}  // namespace muster::web
