#include "base/name_key.h"

#include <utf8proc.h>

#include <algorithm>

#include "base/lower_case.h"
#include "base/unicode/characters.h"

namespace muster {

std::string key_of(std::string_view text) {
  const bool is_ascii = std::all_of(text.begin(), text.end(), [](char letter) {
    return static_cast<unsigned char>(letter) < 0x80;
  });
  // The same, and fast: the server asks for every machine whenever it lends one.
  if (is_ascii) return lower(text);
  return unicode::normalized(
      text, UTF8PROC_COMPOSE | UTF8PROC_COMPAT | UTF8PROC_CASEFOLD | UTF8PROC_IGNORE);
}

bool is_same_name(std::string_view a, std::string_view b) { return key_of(a) == key_of(b); }

std::string composed(std::string_view text) { return unicode::normalized(text, UTF8PROC_COMPOSE); }

}  // namespace muster
