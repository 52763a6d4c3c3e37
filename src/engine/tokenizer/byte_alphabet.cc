#include "engine/tokenizer/byte_alphabet.h"

#include <cstdint>

#include "engine/tokenizer/string_table.h"
#include "engine/tokenizer/white_space.h"

namespace muster::engine {
namespace {

std::string utf8(uint32_t code_point) {  // Below 0x800, which is all the alphabet needs.
  if (code_point < 0x80) return {static_cast<char>(code_point)};
  return {static_cast<char>(0xc0 | code_point >> 6), static_cast<char>(0x80 | (code_point & 63))};
}

std::vector<std::string> make_byte_alphabet() {
  std::vector<std::string> alphabet(256);
  uint32_t next = 256;
  for (uint32_t byte = 0; byte < 256; ++byte) {
    const bool printable = (byte >= 0x21 && byte <= 0x7e) || (byte >= 0xa1 && byte != 0xad);
    alphabet[byte] = utf8(printable ? byte : next++);
  }
  return alphabet;
}

}  // namespace

const std::vector<std::string>& byte_alphabet() {
  static const std::vector<std::string> alphabet = make_byte_alphabet();
  return alphabet;
}

std::string to_byte_letters(std::string_view bytes) {
  std::string letters;
  for (const unsigned char byte : bytes) letters += byte_alphabet()[byte];
  return letters;
}

std::optional<std::string> from_byte_letters(std::string_view letters) {
  static const StringTable table = [] {
    StringTable numbered;
    for (const std::string& letter : byte_alphabet()) numbered.insert(letter);
    return numbered;
  }();
  std::string bytes;
  while (!letters.empty()) {
    const std::string_view letter = first_character(letters);
    const size_t byte = table.find(letter);
    if (byte == StringTable::kAbsent) return std::nullopt;
    bytes += static_cast<char>(byte);
    letters.remove_prefix(letter.size());
  }
  return bytes;
}

}  // namespace muster::engine
