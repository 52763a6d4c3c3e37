#pragma once

#include <charconv>
#include <string>
#include <string_view>

namespace muster {

// Replaces each %XY with its byte. A percent sign without two hexadecimal digits stays.
inline std::string percent_decoded(std::string_view text) {
  std::string decoded;
  while (!text.empty()) {
    unsigned char byte = 0;
    const bool is_escape =
        text.size() >= 3 && text[0] == '%' &&
        std::from_chars(text.data() + 1, text.data() + 3, byte, 16).ptr == text.data() + 3;
    decoded += is_escape ? static_cast<char>(byte) : text[0];
    text.remove_prefix(is_escape ? 3 : 1);
  }
  return decoded;
}

// The URL without its user name and password, for messages. Everything from the scheme to the last
// @ is removed, because a password that was not encoded may contain a slash.
inline std::string without_credentials(std::string url) {
  const size_t at = url.rfind('@'), scheme = url.find("://");
  if (at == std::string::npos) return url;
  const size_t begin = scheme < at ? scheme + 3 : 0;
  return url.erase(begin, at + 1 - begin);
}

}  // namespace muster
