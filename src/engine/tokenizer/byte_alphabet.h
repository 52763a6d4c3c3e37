#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace muster::engine {

// GPT-2's printable letter for each of the 256 bytes, as UTF-8: 0x20 is "Ġ".
const std::vector<std::string>& byte_alphabet();

std::string to_byte_letters(std::string_view bytes);
// The inverse, for valid UTF-8. Returns nothing if a character is not in the alphabet.
std::optional<std::string> from_byte_letters(std::string_view letters);

}  // namespace muster::engine
