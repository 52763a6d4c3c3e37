#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

// Reads numbers as people write them: "-1,070.50", "1 1/2", "\frac{3}{4}", "2.5e3", "1.2 million",
// "forty-two" or "15%".
namespace muster::eval::answers {

struct Numeral {
  std::string_view text;
  // Exact, and the same for equal numbers: a decimal without needless zeros, or else a reduced
  // fraction such as "1/3". Empty if the text is no single number, as "1.2.3" and "4:30" are not.
  std::string value;
  std::string hundredth;  // For a percentage: "0.15" for "15%".
  std::string unscaled;   // "1.2" for "1.2 million".
  bool is_spelled = false;
};

// Prose also has "70k", "3 / 4", "10^5", "0.\overline{6}", and the signs, fractions and scales of
// other languages, as in "负5", "3分之2" and "3 Millionen".
enum class Notation : uint8_t { kFormula, kProse };

// The number that starts at `at`, with its sign.
std::optional<Numeral> numeral_at(std::string_view text, size_t at,
                                  Notation notation = Notation::kFormula);
// The same for English number words only. The pronoun "one" is no number.
std::optional<Numeral> spelled_numeral_at(std::string_view text, size_t at);
// The same for Chinese, Japanese and Korean: "四十二", "1.5万" or "7만 5천".
std::optional<Numeral> myriad_numeral_at(std::string_view text, size_t at);
std::vector<Numeral> numerals_in(std::string_view prose);
// The number that is the whole text, apart from markup, a currency sign and a degree sign.
std::optional<Numeral> sole_numeral(std::string_view text, Notation notation = Notation::kFormula);

// Whether two values are equal. A fraction also equals its first six or more decimals.
bool is_same_value(std::string_view a, std::string_view b);
// Whether the value differs from the target by at most this share of the target.
bool is_near_value(std::string_view value, std::string_view target, double share);
// Whether one value may restate the other: as a percentage, or rounded to some decimals.
bool is_restated_value(std::string_view a, std::string_view b);

}  // namespace muster::eval::answers
