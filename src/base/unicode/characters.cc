#include "base/unicode/characters.h"

#include <algorithm>
#include <cstdlib>
#include <iterator>
#include <memory>

namespace muster::unicode {
namespace {

// Assigned and unassigned ranges start at these code points in turn.
constexpr int32_t kAssignedBounds[] = {
#include "base/unicode/assigned_code_points.inc"
};
constexpr CodePoints kAddedAfter14[] = {
#include "base/unicode/newer_code_points.inc"
};

bool is_assigned(int32_t code) {
  if (code < kAssignedBounds[1]) return code >= 0;
  return (std::ranges::upper_bound(kAssignedBounds, code) - std::begin(kAssignedBounds)) % 2 == 1;
}

// An old letter may get its other case in a later version.
int32_t known_mapping(int32_t code, int32_t mapped) {
  return mapped != code && is_assigned(code) && is_assigned(mapped) ? mapped : code;
}

bool append_normalized(std::string_view text, int options, std::string& out) {
  if (text.empty()) return true;
  utf8proc_uint8_t* bytes = nullptr;
  const auto size =
      utf8proc_map(reinterpret_cast<const utf8proc_uint8_t*>(text.data()), std::ssize(text), &bytes,
                   static_cast<utf8proc_option_t>(UTF8PROC_STABLE | options));
  const std::unique_ptr<utf8proc_uint8_t, decltype(&std::free)> owned(bytes, &std::free);
  if (size > 0) out.append(reinterpret_cast<const char*>(bytes), static_cast<size_t>(size));
  return size >= 0;
}

}  // namespace

utf8proc_category_t category(int32_t code) {
  if (code == 0x1171e) return UTF8PROC_CATEGORY_MN;  // Mc since Unicode 16.
  if (code == 0x295) return UTF8PROC_CATEGORY_LL;    // Lo since Unicode 17.
  return is_assigned(code) ? utf8proc_category(code) : UTF8PROC_CATEGORY_CN;
}

int32_t to_lower(int32_t code) { return known_mapping(code, utf8proc_tolower(code)); }

int32_t to_title(int32_t code) { return known_mapping(code, utf8proc_totitle(code)); }

int decomposition_type(int32_t code) {
  return is_assigned(code) ? utf8proc_get_property(code)->decomp_type : 0;
}

// An unassigned code point neither moves nor combines, so the text is normalized around it.
std::string normalized(std::string_view text, int options) {
  std::string out;
  size_t done = 0;
  for (size_t at = 0; at < text.size();) {
    int32_t code = 0;
    const auto size = utf8proc_iterate(reinterpret_cast<const utf8proc_uint8_t*>(text.data()) + at,
                                       static_cast<utf8proc_ssize_t>(text.size() - at), &code);
    if (size <= 0) return std::string(text);
    const size_t end = at + static_cast<size_t>(size);
    if (!is_assigned(code)) {
      if (!append_normalized(text.substr(done, at - done), options, out)) return std::string(text);
      out += text.substr(at, end - at);
      done = end;
    }
    at = end;
  }
  return append_normalized(text.substr(done), options, out) ? out : std::string(text);
}

std::span<const CodePoints> added_after_unicode_14() { return kAddedAfter14; }

}  // namespace muster::unicode
