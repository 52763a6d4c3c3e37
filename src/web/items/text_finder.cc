#include "web/items/text_finder.h"

#include <cstring>

#include "base/lower_case.h"

namespace muster::web {

TextFinder::TextFinder(std::string_view phrase) : phrase_(lower(phrase)) {}

std::optional<size_t> TextFinder::find_in(std::string_view text) {
  if (text.size() < phrase_.size()) return std::nullopt;
  constexpr size_t kBlock = 32;  // At -O2, gcc vectorizes only loops of a fixed length.
  buffer_.assign(text).append(kBlock, '\0');
  char* const lowered = buffer_.data();
  for (char* block = lowered; block < lowered + text.size(); block += kBlock) {
    for (size_t i = 0; i < kBlock; ++i) block[i] = lower(block[i]);
  }
  const void* found = memmem(lowered, text.size(), phrase_.data(), phrase_.size());
  if (found == nullptr) return std::nullopt;
  return static_cast<size_t>(static_cast<const char*>(found) - lowered);
}

}  // namespace muster::web
