#pragma once

#include <charconv>
#include <string>
#include <string_view>

namespace muster {

// Percent-encodes all but the unreserved characters of RFC 3986 and those in `kept`.
inline std::string url_encoded(std::string_view text, std::string_view kept) {
  std::string out;
  for (const char c : text) {
    const bool is_letter = (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z');
    if (is_letter || (c >= '0' && c <= '9') || std::string_view("-._~").find(c) != text.npos ||
        kept.find(c) != text.npos) {
      out += c;
    } else {
      const auto byte = static_cast<unsigned char>(c);
      out += {'%', "0123456789ABCDEF"[byte >> 4], "0123456789ABCDEF"[byte & 15]};
    }
  }
  return out;
}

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
