#include "base/unicode/characters.h"

#include <gtest/gtest.h>

#include <array>

namespace muster::unicode {
namespace {

// The checksums are those of utf8proc 2.8 itself. No version has added a character from here on.
constexpr int32_t kEnd = 0x34000;
constexpr uint64_t kFactor = 1'000'003;

TEST(Unicode, EveryCodePointHasThePropertiesOfVersion15) {
  uint64_t sum = 0;
  for (int32_t code = 0; code < kEnd; ++code) {
    for (const int value :
         {int{category(code)}, to_lower(code), to_title(code), decomposition_type(code)})
      sum = sum * kFactor + static_cast<uint64_t>(value);
  }
  EXPECT_EQ(sum, 14198038069893233101U);
}

TEST(Unicode, EveryCodePointIsNormalizedAsInVersion15) {
  std::string text;
  for (int32_t code = 0; code < kEnd; ++code) {
    std::array<uint8_t, 4> bytes{};
    if (utf8proc_codepoint_valid(code))
      text.append(bytes.begin(), bytes.begin() + utf8proc_encode_char(code, bytes.data()));
  }
  uint64_t sum = 0;
  for (const int options : {0, UTF8PROC_COMPAT | UTF8PROC_CASEFOLD | UTF8PROC_IGNORE}) {
    for (const char byte : normalized(text, UTF8PROC_COMPOSE | options))
      sum = sum * kFactor + static_cast<uint8_t>(byte);
  }
  EXPECT_EQ(sum, 9575252394771909641U);
}

TEST(Unicode, InvalidInputStaysAsItIs) {
  EXPECT_EQ(normalized("e\u0301\xff", UTF8PROC_COMPOSE), "e\u0301\xff");
  EXPECT_EQ(category(-1), UTF8PROC_CATEGORY_CN);
  EXPECT_EQ(to_lower(-1), -1);
}

}  // namespace
}  // namespace muster::unicode
