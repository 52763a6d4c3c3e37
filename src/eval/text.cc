#include "eval/text.h"

#include <utf8proc.h>

#include <algorithm>

#include "base/unicode/characters.h"

namespace muster::eval {
namespace {

bool is_space(int32_t c) {
  if (c < 0x80) return c == ' ' || (c >= 9 && c <= 13) || (c >= 28 && c <= 31);
  const auto category = unicode::category(c);
  return c == 0x85 || category == UTF8PROC_CATEGORY_ZS || category == UTF8PROC_CATEGORY_ZL ||
         category == UTF8PROC_CATEGORY_ZP;
}

// Calls visit(code_point, byte_offset, bytes) for each character; a broken byte counts as one.
template <typename Visit>
void for_each_character(std::string_view text, Visit visit) {
  const auto* bytes = reinterpret_cast<const utf8proc_uint8_t*>(text.data());
  for (size_t at = 0; at < text.size();) {
    utf8proc_int32_t code_point = 0;
    const auto used =
        utf8proc_iterate(bytes + at, static_cast<utf8proc_ssize_t>(text.size() - at), &code_point);
    const size_t size = used > 0 ? static_cast<size_t>(used) : 1;
    visit(code_point, at, size);
    at += size;
  }
}

void append(std::string& out, int32_t code_point) {
  utf8proc_uint8_t bytes[4];
  const auto size = utf8proc_encode_char(code_point, bytes);
  out.append(reinterpret_cast<char*>(bytes), static_cast<size_t>(size));
}

// Whether a cased letter comes first, apart from the marks that Unicode's case rules ignore.
template <typename Iterator>
bool starts_with_cased(const Iterator& begin, const Iterator& end) {
  const Iterator first = std::find_if(begin, end, [](char32_t c) {
    const auto category = unicode::category(static_cast<int32_t>(c));
    return category != UTF8PROC_CATEGORY_MN && category != UTF8PROC_CATEGORY_ME &&
           category != UTF8PROC_CATEGORY_CF && category != UTF8PROC_CATEGORY_LM &&
           category != UTF8PROC_CATEGORY_SK &&
           std::u32string_view(U"'.:\u00b7\u2018\u2019").find(c) == std::u32string_view::npos;
  });
  if (first == end) return false;
  const auto category = unicode::category(static_cast<int32_t>(*first));
  return category >= UTF8PROC_CATEGORY_LU && category <= UTF8PROC_CATEGORY_LT;
}

}  // namespace

std::string strip(std::string_view text) {
  // Most texts begin and end with ASCII, and then need no decoding.
  const auto is_ascii = [](char c) { return static_cast<unsigned char>(c) < 0x80; };
  const auto is_ascii_space = [&](char c) { return is_ascii(c) && is_space(c); };
  while (!text.empty() && is_ascii_space(text.front())) text.remove_prefix(1);
  while (!text.empty() && is_ascii_space(text.back())) text.remove_suffix(1);
  if (text.empty() || (is_ascii(text.front()) && is_ascii(text.back()))) return std::string(text);
  size_t begin = text.size(), end = 0;
  for_each_character(text, [&](int32_t c, size_t at, size_t size) {
    if (is_space(c)) return;
    if (begin == text.size()) begin = at;
    end = at + size;
  });
  return begin < end ? std::string(text.substr(begin, end - begin)) : "";
}

std::string capitalize(std::string_view text) {
  std::string out;
  for_each_character(text, [&](int32_t c, size_t at, size_t) {
    append(out, at == 0 ? unicode::to_title(c) : unicode::to_lower(c));
  });
  return out;
}

std::string lower(std::string_view text) {
  constexpr char32_t kDottedI = 0x130, kSigma = 0x3a3;
  std::u32string all;
  for_each_character(text, [&](int32_t c, size_t, size_t) {
    all += c < 0 ? U'\ufffd' : static_cast<char32_t>(c);
  });
  std::string out;
  for (auto at = all.begin(); at != all.end(); ++at) {
    if (*at == kDottedI) {
      out += "i\u0307";
    } else if (*at == kSigma && starts_with_cased(std::make_reverse_iterator(at), all.rend()) &&
               !starts_with_cased(at + 1, all.end())) {
      out += "\u03c2";  // Sigma at the end of a word.
    } else {
      append(out, unicode::to_lower(static_cast<int32_t>(*at)));
    }
  }
  return out;
}

int64_t length(std::string_view text) {
  int64_t count = 0;
  for_each_character(text, [&](int32_t, size_t, size_t) { ++count; });
  return count;
}

int64_t count_space_runs(std::string_view text) {
  int64_t runs = 0;
  bool is_in_run = false;
  for_each_character(text, [&](int32_t c, size_t, size_t) {
    if (is_space(c) && !is_in_run) ++runs;
    is_in_run = is_space(c);
  });
  return runs;
}

std::string replace_all(std::string_view text, std::string_view from, std::string_view to) {
  std::string out;
  for (size_t at = 0; at < text.size();) {
    const size_t found = text.find(from, at);
    out += text.substr(at, found - at);
    if (found == std::string_view::npos) break;
    out += to;
    at = found + from.size();
  }
  return out;
}

}  // namespace muster::eval
