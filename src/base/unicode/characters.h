#pragma once

#include <utf8proc.h>

#include <cstdint>
#include <span>
#include <string>
#include <string_view>

// Character properties of Unicode 15.0, whichever later version the system's utf8proc has.
//
// Prompts, verdicts and account names depend on them, and must be equal on all machines. A
// character that was added later counts as unassigned: it has no case and no decomposition.
namespace muster::unicode {

// UTF8PROC_CATEGORY_CN if the code point is unassigned or out of range.
utf8proc_category_t category(int32_t code);

// Simple case mappings. A character without one maps to itself.
int32_t to_lower(int32_t code);
int32_t to_title(int32_t code);

// A UTF8PROC_DECOMP_TYPE_*, or 0 without a compatibility decomposition.
int decomposition_type(int32_t code);

// utf8proc_map() with these UTF8PROC_* options. Invalid UTF-8 is returned unchanged.
std::string normalized(std::string_view text, int options);

struct CodePoints {
  uint32_t first, last;
  const char* category;  // Such as "Lu".
};
// What Unicode 15 and 16 added to each general category, in ascending order. Oniguruma 6.9.8 has
// none of it and 6.9.10 has all, so patterns add or subtract it.
std::span<const CodePoints> added_after_unicode_14();

}  // namespace muster::unicode
