#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace muster::eval::answers {

struct Character {
  int32_t code = 0;  // 0 if the bytes are not UTF-8.
  size_t size = 1;
};
Character character_at(std::string_view text, size_t at);

// A text in the one notation that the rules read: ASCII digits, signs, spaces and punctuation,
// "2 1/8" for "2⅛", and "10^5" for "10⁵".
struct PlainText {
  // With a decimal separator, numbers also get English separators: "2,5" becomes "2.5". Which one
  // is given matters only for an ambiguous number such as "45.000". For `labels`, see
  // option_labels.h.
  explicit PlainText(std::string_view original, char decimal_separator = 0,
                     std::string_view labels = {});

  std::string text;
  std::vector<uint32_t> origins;  // The original offset of each byte, and of the end.
  char shown_separator = 0;       // The decimal separator of the last number that leaves no doubt.
  bool has_ambiguous_number = false;
};

}  // namespace muster::eval::answers
