#include "engine/tokenizer/nfc.h"

#include <utf8proc.h>

#include <algorithm>
#include <iterator>
#include <utility>

#include "base/printable.h"
#include "base/unicode/characters.h"
#include "engine/tokenizer/newer_code_points.h"
#include "engine/tokenizer/white_space.h"

namespace muster::engine {
namespace {

// The code points of Unicode 10 to 14 that have a combining class or take part in a composition.
constexpr std::pair<int32_t, int32_t> kAfterUnicode9[] = {
    {0x7fd, 0x7fd},     {0x898, 0x89f},     {0x8ca, 0x8d3},     {0x9fe, 0x9fe},
    {0xc3c, 0xc3c},     {0xd3b, 0xd3c},     {0xeba, 0xeba},     {0x1715, 0x1715},
    {0x1abf, 0x1ace},   {0x1df6, 0x1dfa},   {0xa82c, 0xa82c},   {0x10d24, 0x10d27},
    {0x10eab, 0x10eac}, {0x10f46, 0x10f50}, {0x10f82, 0x10f85}, {0x11070, 0x11070},
    {0x1133b, 0x1133b}, {0x1145e, 0x1145e}, {0x11839, 0x1183a}, {0x11930, 0x11930},
    {0x11935, 0x11935}, {0x11938, 0x11938}, {0x1193d, 0x1193e}, {0x11943, 0x11943},
    {0x119e0, 0x119e0}, {0x11a34, 0x11a34}, {0x11a47, 0x11a47}, {0x11a99, 0x11a99},
    {0x11d42, 0x11d42}, {0x11d44, 0x11d45}, {0x11d97, 0x11d97}, {0x16ff0, 0x16ff1},
    {0x1e130, 0x1e136}, {0x1e2ae, 0x1e2ae}, {0x1e2ec, 0x1e2ef}};

bool is_ascii_byte(char byte) { return static_cast<unsigned char>(byte) < 0x80; }

// The tokenizers library neither moves nor composes these characters, but utf8proc might.
bool is_inert(std::string_view character) {
  utf8proc_int32_t code = 0;
  utf8proc_iterate(reinterpret_cast<const utf8proc_uint8_t*>(character.data()),
                   static_cast<utf8proc_ssize_t>(character.size()), &code);
  const auto contains = [code](const auto& range) {
    return range.first <= code && code <= range.second;
  };
  return std::any_of(std::begin(kAfterUnicode9), std::end(kAfterUnicode9), contains) ||
         has_newer_code_points(character);
}

void append_composed(std::string_view text, std::string& out) {
  out += unicode::normalized(text, UTF8PROC_COMPOSE);
}

}  // namespace

// An ASCII character never combines with what precedes it. So only runs of other characters go to
// utf8proc, each with the character before it.
Result<std::string> to_nfc(std::string_view text) {
  if (!is_utf8(text)) return fail(Code::kDataLoss, "a text could not be normalised to NFC");
  std::string out;
  out.reserve(text.size());
  while (true) {
    auto end = static_cast<size_t>(std::find_if_not(text.begin(), text.end(), is_ascii_byte) -
                                   text.begin());
    if (end == text.size()) break;
    size_t begin = end == 0 ? 0 : end - 1;
    out += text.substr(0, begin);
    while (end < text.size() && !is_ascii_byte(text[end])) {
      const std::string_view character = first_character(text.substr(end));
      if (is_inert(character)) {
        append_composed(text.substr(begin, end - begin), out);
        out += character;
        begin = end + character.size();
      }
      end += character.size();
    }
    append_composed(text.substr(begin, end - begin), out);
    text.remove_prefix(end);
  }
  out += text;
  return out;
}

}  // namespace muster::engine
