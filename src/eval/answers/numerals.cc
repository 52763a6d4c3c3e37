#include "eval/answers/numerals.h"

#include <algorithm>
#include <array>
#include <cmath>
#include <cstdint>
#include <cstdlib>
#include <numeric>
#include <utility>

#include "eval/answers/language.h"
#include "eval/answers/text.h"

namespace muster::eval::answers {
namespace {

constexpr size_t kMaxDigits = 200;
constexpr size_t kMaxFractionDigits = 9;  // A mixed number then fits 64 bits.

constexpr std::string_view kMyriadDigits = "零一二三四五六七八九";

// digits × 10^exponent
struct Decimal {
  std::string digits;
  int64_t exponent = 0;
};

std::string decimal_text(Decimal number) {
  auto& [digits, exponent] = number;
  digits.erase(0, digits.find_first_not_of('0'));
  if (digits.empty()) return "0";
  for (; digits.back() == '0'; ++exponent) digits.pop_back();
  if (digits.size() + std::abs(exponent) > kMaxDigits) return "";
  if (exponent >= 0) return digits.append(exponent, '0');
  const auto decimals = static_cast<size_t>(-exponent);
  if (digits.size() <= decimals) digits = std::string(decimals + 1 - digits.size(), '0') + digits;
  return digits.insert(digits.size() - decimals, 1, '.');
}

std::string fraction_text(uint64_t above, uint64_t below) {
  if (below == 0) return "";
  Decimal number{std::to_string(above / below)};
  uint64_t rest = above % below;
  for (; rest != 0 && number.exponent > -32; --number.exponent, rest = rest * 10 % below) {
    number.digits += static_cast<char>('0' + rest * 10 / below);
  }
  if (rest == 0) return decimal_text(number);
  const uint64_t common = std::gcd(above, below);
  return std::to_string(above / common) + "/" + std::to_string(below / common);
}

std::optional<uint64_t> take_integer(std::string_view& text) {
  const std::string_view digits = take_digits(text);
  if (digits.empty() || digits.size() > kMaxFractionDigits) return std::nullopt;
  return std::stoull(std::string(digits));
}

// "{12}", or the "1" of "\frac12".
std::optional<uint64_t> take_latex_integer(std::string_view& text) {
  take(text, {" "});
  if (is_digit(char_at(text, 0))) {
    const int digit = text[0] - '0';
    text.remove_prefix(1);
    return digit;
  }
  if (!take(text, {"{"})) return std::nullopt;
  const auto value = take_integer(text);
  return take(text, {"}"}) ? value : std::nullopt;
}

using Fraction = std::pair<uint64_t, uint64_t>;

std::optional<Fraction> take_fraction(std::string_view& text, bool allows_spaces = false) {
  constexpr std::pair<std::string_view, Fraction> kSigns[] = {
      {"½", {1, 2}}, {"⅓", {1, 3}}, {"⅔", {2, 3}}, {"¼", {1, 4}}, {"¾", {3, 4}}};
  for (const auto& [sign, fraction] : kSigns) {
    if (take(text, {sign})) return fraction;
  }
  std::string_view rest = text;
  const bool is_latex = take(rest, {"\\frac", "\\dfrac", "\\tfrac"});
  const auto above = is_latex ? take_latex_integer(rest) : take_integer(rest);
  if (!above || (!is_latex && !take(rest, {"/", allows_spaces ? " / " : "/"}))) return std::nullopt;
  const auto below = is_latex ? take_latex_integer(rest) : take_integer(rest);
  const bool continues = is_any(char_at(rest, 0), ".,") && is_digit(char_at(rest, 1));
  if (!below || (continues && !is_latex)) return std::nullopt;
  text = rest;
  return Fraction(*above, *below);
}

Decimal take_decimal(std::string_view& text) {
  Decimal number{std::string(take_digits(text))};
  for (const bool may_group = number.digits.size() <= 3 && !number.digits.empty(); may_group;) {
    std::string_view rest = text;
    if (!take(rest, {",\\!", "{,}", ",", "\\,", " ", "\u00a0", "\u202f", "\u2009"})) break;
    const std::string_view group = take_digits(rest);
    if (group.size() != 3 || (text[0] == ' ' && is_any(char_at(rest, 0), "-/"))) break;
    number.digits += group;
    text = rest;
  }
  if (char_at(text, 0) == '.' && is_digit(char_at(text, 1))) {
    text.remove_prefix(1);
    const std::string_view decimals = take_digits(text);
    number.digits += decimals;
    number.exponent = -static_cast<int64_t>(decimals.size());
  }
  return number;
}

// "e-3" or " \times 10^{-3}".
int64_t take_power_of_ten(std::string_view& text, std::string_view signs = "eE") {
  std::string_view rest = text;
  if (is_any(char_at(rest, 0), signs)) {
    rest.remove_prefix(1);
  } else {
    take(rest, {" "});
    if (!take(rest, {"\\times", "\\cdot", "×", "·", "x", "*"}) || !take(rest, {" 10^", "10^"}))
      return 0;
  }
  const bool is_enclosed = take(rest, {"{", "("});
  const bool is_negative = !take(rest, {"+"}) && take(rest, {"-", "−"});
  const auto power = take_integer(rest);
  if (!power || (is_enclosed && !take(rest, {"}", ")"}))) return 0;
  text = rest;
  return static_cast<int64_t>(*power) * (is_negative ? -1 : 1);
}

int take_scale(std::string_view& text) {
  if (take(text, {" thousand"})) return 3;
  if (take(text, {" million"})) return 6;
  if (take(text, {" billion"})) return 9;
  return take(text, {" trillion"}) ? 12 : 0;
}

// Scales that rise multiply, as in "5 mil millones".
int take_foreign_scale(std::string_view& text) {
  for (int total = 0, last = 0;;) {
    std::string_view rest = text;
    const int scale = kScales.take_from(rest);
    if (scale <= last) return total;
    total += last = scale;
    text = rest;
  }
}

// Scales that fall add up, as in "3 millones 500 mil". `number` has the exponent of the first.
// `takes_units`: digits without a scale may follow, as in "5 mil 300".
void add_lower_scales(std::string_view& text, bool takes_units, Decimal& number) {
  for (std::string_view rest = text; take(rest, {" "}); takes_units = true) {
    if (take(rest, kAnd)) take(rest, {" "});
    const Decimal part = take_decimal(rest);
    const int scale = take_foreign_scale(rest);
    const int64_t zeros = number.exponent - scale - std::ssize(part.digits);
    if (part.digits.empty() || part.exponent != 0 || zeros < 0 ||
        (scale == 0 && (!takes_units || number.exponent > 3)))
      return;
    number.digits.append(zeros, '0').append(part.digits);
    number.exponent = scale;
    text = rest;
  }
}

// "5m" are metres, but "$5m" are millions.
int take_abbreviated_scale(std::string_view& text, bool is_money) {
  if (take(text, {"bn", " bn"})) return 9;
  if (take(text, {"k"})) return 3;
  if (!is_money && !is_upper(char_at(text, 0))) return 0;
  return take(text, {"m", " m", "mn"}) ? 6
         : take(text, {"b", " b"})     ? 9
         : take(text, {" k"})          ? 3
                                       : 0;
}

// Removes one of these characters, which have three bytes each. Returns its index, or -1.
int take_character(std::string_view& text, std::string_view characters) {
  const size_t at = text.size() < 3 || is_ascii(text[0]) ? 1 : characters.find(text.substr(0, 3));
  if (at == std::string_view::npos || at % 3 != 0) return -1;
  text.remove_prefix(3);
  return static_cast<int>(at / 3);
}

// The value of "0.1\overline{6}", after its "0.1" has been read.
std::string take_period(std::string_view& text, const Decimal& start) {
  std::string_view rest = text;
  if (start.exponent == 0 && !take(rest, {"."})) return "";
  const std::string period(take(rest, {"\\overline{", "\\bar{", "\\dot{"}) ? take_digits(rest)
                                                                           : "");
  if (period.empty() || start.digits.size() + period.size() > 15 || !take(rest, {"}"})) return "";
  text = rest;
  return fraction_text(std::stoull(start.digits + period) - std::stoull(start.digits),
                       std::stoull(std::string(period.size(), '9').append(-start.exponent, '0')));
}

std::optional<uint64_t> take_number_word(std::string_view& text) {
  constexpr std::array<std::string_view, 28> kWords = {
      "zero",     "one",     "two",     "three",     "four",     "five",     "six",
      "seven",    "eight",   "nine",    "ten",       "eleven",   "twelve",   "thirteen",
      "fourteen", "fifteen", "sixteen", "seventeen", "eighteen", "nineteen", "twenty",
      "thirty",   "forty",   "fifty",   "sixty",     "seventy",  "eighty",   "ninety"};
  // Nearly all words fail these two tests, which cost less than the search.
  if (!is_any(lower(char_at(text, 0)), "zotfsen") ||
      !is_any(lower(char_at(text, 2)), "reouvxgnif")) {
    return std::nullopt;
  }
  const char start[] = {lower(text[0]), lower(text[1]), lower(text[2])};
  for (size_t i = 0; i < kWords.size(); ++i) {
    if (kWords[i].starts_with(std::string_view(start, 3)) && take(text, {kWords[i]}))
      return i <= 20 ? i : (i - 18) * 10;
  }
  return std::nullopt;
}

// A number from "zero" to "ninety-nine hundred and ninety-nine".
std::optional<uint64_t> take_spelled_group(std::string_view& text, bool allows_hundreds = true) {
  auto value = take_number_word(text);
  if (!value) return std::nullopt;
  if (std::string_view rest = text; *value >= 20 && take(rest, {"-", " "})) {
    if (const auto ones = take_number_word(rest); ones && *ones < 10) {
      *value += *ones;
      text = rest;
    }
  }
  if (!allows_hundreds || !take(text, {" hundred"})) return value;
  *value *= 100;
  if (std::string_view rest = text; take(rest, {" and ", " "})) {
    if (const auto tens = take_spelled_group(rest, false)) {
      *value += *tens;
      text = rest;
    }
  }
  return value;
}

bool take_percent(std::string_view& text) {
  return take(text, {"%", " %", "\\%", " \\%", "\\,\\%", " percent", " per cent"});
}

// Like take(), with an optional space before the phrase.
bool take_spaced(std::string_view& text, Phrases phrases) {
  std::string_view rest = text.substr(text.starts_with(' ') ? 1 : 0);
  if (!take(rest, phrases)) return false;
  text = rest;
  return true;
}

// The 3 of "2 Drittel" or "2 sur 3", or else 0.
uint64_t take_denominator(std::string_view& text) {
  static const NumberWords kParts(&Language::parts);
  static const PhraseList kOver = phrases_of(&Language::over);
  if (const int part = kParts.take_from(text)) return part;
  std::string_view rest = text;
  if (!take_spaced(rest, kOver)) return 0;
  take(rest, {" "});
  const uint64_t below = take_integer(rest).value_or(0);
  if (below == 0 || (char_at(rest, 0) == '.' && is_digit(char_at(rest, 1)))) return 0;
  text = rest;
  return below;
}

// One part of a fraction such as "百分之二十五点五". Its digits are empty if there is none.
Decimal take_fraction_part(std::string_view& text) {
  std::string_view rest = text.substr(text.starts_with(' ') ? 1 : 0);
  Decimal number;
  if (const auto numeral = myriad_numeral_at(rest, 0)) {
    number.digits = numeral->value;
    rest = after(rest, numeral->text);
  } else if (is_digit(char_at(rest, 0))) {
    number = take_decimal(rest);
  } else {
    constexpr size_t kZeros[] = {2, 2, 3, 3, 4, 4, 4};
    for (int i = 0, index = 0; i < 2 && (index = take_character(rest, "百백千천万萬만")) >= 0; ++i)
      number.digits.append(i == 0 ? "1" : "").append(kZeros[index], '0');
  }
  if (number.digits.empty()) return number;
  text = rest;
  if (!take(rest, {"点", "點"})) return number;
  for (int digit = 0; (digit = take_character(rest, kMyriadDigits)) >= 0; --number.exponent) {
    number.digits += static_cast<char>('0' + digit);
    text = rest;
  }
  return number;
}

// Chinese, Japanese and Korean name the denominator first: "3分之2", "1と3分の2" or "百分之五".
std::optional<Numeral> inverted_fraction_at(std::string_view text) {
  static const PhraseList kUnder = phrases_of(&Language::under),
                          kMixed = phrases_of(&Language::mixed);
  std::string_view rest = text;
  Decimal whole{"0"}, below = take_fraction_part(rest);
  if (!below.digits.empty() && take_spaced(rest, kMixed))
    whole = std::exchange(below, take_fraction_part(rest));
  if (below.digits.empty() || !take_spaced(rest, kUnder)) return std::nullopt;
  const Decimal above = take_fraction_part(rest);
  const bool is_formula = is_alpha(char_at(rest, 0)) || opens_with(rest, {"\\", "√", "π"}) ||
                          opens_with(rest, kFunctions);
  if (above.digits.empty() && !is_formula) return std::nullopt;
  Numeral numeral{.text = before(text, rest), .is_spelled = !has_digit(before(text, rest))};
  const auto is_integer = [](const Decimal& part) {
    return part.exponent == 0 && !part.digits.empty() && part.digits.size() <= kMaxFractionDigits;
  };
  if (!above.digits.empty() && below.digits == "100" && opens_with(text, {"百", "백"})) {
    numeral.value = decimal_text(above);
    numeral.hundredth = decimal_text({above.digits, above.exponent - 2});
  } else if (is_integer(whole) && is_integer(above) && is_integer(below)) {
    const uint64_t denominator = std::stoull(below.digits);
    numeral.value = fraction_text(
        std::stoull(whole.digits) * denominator + std::stoull(above.digits), denominator);
  }
  return numeral;
}

// Reads an unsigned number in digits. Its value stays empty if it is malformed.
Numeral take_unsigned(std::string_view& text, bool is_prose, bool is_money) {
  if (const auto fraction = take_fraction(text, is_prose)) {
    return {.value = fraction_text(fraction->first, fraction->second)};
  }
  Decimal number = take_decimal(text);
  if (number.digits.empty()) return {};
  if (std::string value = is_prose ? take_period(text, number) : ""; !value.empty())
    return {.value = std::move(value)};
  if (is_prose && number.digits == "10" && number.exponent == 0 && text.starts_with('^')) {
    if (const int64_t power = take_power_of_ten(text, "^")) number = {"1", power};
  }
  if (is_any(char_at(text, 0), ".:") && is_digit(char_at(text, 1))) {
    while (is_any(char_at(text, 0), ".:") && is_digit(char_at(text, 1))) {
      text.remove_prefix(1);
      take_digits(text);
    }
    return {};
  }
  if (std::string_view rest = text; number.exponent == 0 && number.digits.size() <= 9) {
    take(rest, {" "});
    if (const auto part = take_fraction(rest); part && part->first < part->second) {
      text = rest;
      return {.value = fraction_text(std::stoull(number.digits) * part->second + part->first,
                                     part->second)};
    }
  }
  if (is_prose && number.exponent == 0 && number.digits.size() <= kMaxFractionDigits) {
    if (const uint64_t below = take_denominator(text))
      return {.value = fraction_text(std::stoull(number.digits), below)};
  }
  number.exponent += take_power_of_ten(text);
  Numeral numeral;
  int scale = take_scale(text);
  const int foreign_scale = is_prose && scale == 0 ? take_foreign_scale(text) : 0;
  scale += foreign_scale;
  if (scale == 0 && is_prose) scale = take_abbreviated_scale(text, is_money);
  if (scale > 0) {
    const size_t size = text.size();
    numeral.unscaled = decimal_text(number);
    number.exponent += scale;
    if (is_prose && number.exponent == scale) add_lower_scales(text, foreign_scale > 0, number);
    if (text.size() < size) numeral.unscaled.clear();
  }
  numeral.value = decimal_text(number);
  static const PhraseList kPercents = phrases_of(&Language::percents);
  if (take_percent(text) || (is_prose && take_spaced(text, kPercents)))
    numeral.hundredth = decimal_text({number.digits, number.exponent - 2});
  return numeral;
}

// Removes a word such as "负" or "moins" from `rest`, a part of `text`, if it is a number's sign.
bool take_sign_word(std::string_view text, std::string_view& rest) {
  static const PhraseList kSigns = phrases_of(&Language::signs),
                          kNonSigns = phrases_of(&Language::non_signs);
  const size_t at = before(text, rest).size();
  std::string_view tail = rest;
  if (!take(tail, kSigns) || ends_letter(text, at) || closes_with(before(text, tail), kNonSigns))
    return false;
  // It follows an operand, as in "3胜2负", "10 moins 3" or "10 pommes moins 3".
  std::string_view lead = text.substr(0, at);
  take_last(lead, {"%", ")"});
  if (lead.ends_with(' ')) lead.remove_suffix(1);
  if (opens_with(rest, kOperators) && !closes_with(lead, kAnswerLinks)) {
    const size_t size = lead.size();
    while (size - lead.size() < 40 && !lead.empty() &&
           (is_alpha(lead.back()) || !is_ascii(lead.back())))
      lead.remove_suffix(1);
    if (lead.ends_with(' ')) lead.remove_suffix(1);
  }
  if (is_digit(char_at(lead, lead.size() - 1))) return false;
  take(tail, {" "});
  rest = tail;
  return true;
}

// Whether one of the phrases follows a number, at once or after a unit of up to two words.
bool follows_unit(std::string_view tail, Phrases phrases) {
  tail = tail.substr(0, 100);
  for (int words = 0; !take_spaced(tail, phrases); ++words) {
    const size_t end = tail.find(' ', 1);
    if (words == 2 || end == std::string_view::npos ||
        tail.substr(0, end).find_first_of("0123456789,.;:\n") != std::string_view::npos)
      return false;
    tail.remove_prefix(end);
  }
  return true;
}

// After an operand, "-" subtracts or joins.
bool may_be_sign(std::string_view text, size_t at) {
  const char previous = char_at(text, at - 1);
  if (previous == ' ') return !is_digit(char_at(text, at - 2)) && char_at(text, at - 2) != ')';
  return !is_alnum(previous) && !is_any(previous, ")]}%-");
}

std::optional<double> approximate_value(std::string_view value) {
  if (value.empty() || value.find_first_not_of("-0123456789./") != std::string_view::npos) {
    return std::nullopt;
  }
  const std::string text(value);
  char* end = nullptr;
  const double above = std::strtod(text.c_str(), &end);
  return *end == '/' ? above / std::strtod(end + 1, nullptr) : above;
}

size_t count_decimals(std::string_view value) {
  return has(value, ".") ? value.size() - value.find('.') - 1 : 0;
}

bool agrees_to_decimals(double a, double b, size_t decimals) {
  return std::abs(a - b) <
         std::max(std::pow(10.0, -static_cast<double>(decimals)), 1e-15 * std::abs(a));
}

// The fraction or myriad number with which `rest` starts. Its sign starts at `at` in the text.
// Its `text` is empty if it is part of a word, as numerals such as "一" often are.
std::optional<Numeral> east_asian_numeral(std::string_view text, size_t at, std::string_view rest) {
  if (is_ascii(char_at(rest, 0)) && !is_digit(char_at(rest, 0))) return std::nullopt;
  if (auto fraction = inverted_fraction_at(rest)) return fraction;
  auto numeral = myriad_numeral_at(rest, 0);
  if (!numeral || has_digit(numeral->text)) return numeral;
  const std::string_view lead = text.substr(0, at);
  const bool is_stated = at == 0 || closes_with(lead, kAnswerLinks) || closes_with(lead, kCopulas);
  return is_stated && count_words(after(rest, numeral->text).substr(0, 9)) <= 1 ? *numeral
                                                                                : Numeral();
}

}  // namespace

std::optional<Numeral> spelled_numeral_at(std::string_view text, size_t at) {
  std::string_view rest = text.substr(at);
  auto group = take_spelled_group(rest);
  if (!group) return std::nullopt;
  uint64_t total = 0;
  for (int last_scale = 15; group;) {
    std::string_view next = rest;
    const int scale = take_scale(next);
    const bool is_scaled = scale > 0 && scale < last_scale;
    for (int i = 0; is_scaled && i < scale; ++i) *group *= 10;
    total += *group;
    if (!is_scaled) break;
    last_scale = scale;
    rest = next;
    group = take(next, {" and ", ", ", " "}) ? take_spelled_group(next) : std::nullopt;
    if (group) rest = next;
  }
  if (total == 1 && (opens_with(rest, {" of", " another", " can", " could", " might", " must",
                                       " that", " who", " would", "'s"}) ||
                     closes_with(text.substr(0, at), {"the", "this", "that", "no", "each", "which",
                                                      "any", "every", "tricky", "good"}))) {
    return std::nullopt;
  }
  Numeral numeral{.value = std::to_string(total), .is_spelled = true};
  constexpr std::array<std::pair<std::string_view, std::string_view>, 5> kParts = {
      {{"half", "halves"},
       {"third", "thirds"},
       {"quarter", "fourth"},
       {"fifth", "fifths"},
       {"sixth", "sixths"}}};
  if (take(rest, {" and a half"})) {
    numeral.value += ".5";
  } else if (std::string_view part = rest; total < 6 && take(part, {"-", " "})) {
    const bool is_joined = rest[0] == '-';  // "Three quarters" may be coins.
    for (size_t i = total - 1; i < kParts.size(); ++i) {
      if (take(part, {kParts[i].first, kParts[i].second}) ||
          (i == 2 && is_joined && take(part, {"quarters", "fourths"}))) {
        numeral.value = fraction_text(total, i + 2);
        rest = part;
        break;
      }
    }
  }
  if (take_percent(rest)) numeral.hundredth = decimal_text({std::to_string(total), -2});
  numeral.text = before(text, rest).substr(at);
  return numeral;
}

std::optional<Numeral> myriad_numeral_at(std::string_view text, size_t at) {
  constexpr double kFactors[] = {10,  10,  100, 100, 1e3, 1e3,  1e4,
                                 1e4, 1e4, 1e8, 1e8, 1e8, 1e12, 1e12};
  std::string_view rest = text.substr(at);
  double total = 0, group = 0, last_factor = 0;
  for (int i = 0; i < 16; ++i) {
    std::string_view next = rest;
    const bool is_spaced = i > 0 && take(next, {" "}), has_zero = i > 0 && take(next, {"零"});
    const bool has_digits = is_digit(char_at(next, 0));
    double count = has_digits ? approximate_value(decimal_text(take_decimal(next))).value_or(0)
                              : take_character(next, kMyriadDigits);
    // Without a scale, 两 may be a unit of weight.
    if (count < 0 && opens_with(next, {"两百", "两千", "两万", "两亿"}) && take(next, {"两"}))
      count = 2;
    if (count < 0 && i == 0 && !next.starts_with("十")) break;
    std::string_view scaled = next.substr(has_digits && next.starts_with(' '));
    const int index = opens_with(scaled, {"千米", "千克", "千瓦", "만큼", "조각"})
                          ? -1
                          : take_character(scaled, "十십百백千천万萬만亿億억兆조");
    if (index < 0) {
      if (count < 0 || (i == 0 && has_digits) || (is_spaced && count < 100)) break;
      group += i > 0 && count < 10 && !has_zero ? count * last_factor / 10 : count;  // "3万5"
      rest = next;
      break;
    }
    if (kFactors[index] == last_factor) break;
    last_factor = kFactors[index];
    if (count < 0) count = last_factor < 1e4 ? 1 : 0;
    if (last_factor < 1e4) {
      group += count * last_factor;
    } else {
      total = total * (total < last_factor ? last_factor : 1) +
              (std::exchange(group, 0) + count) * last_factor;
    }
    rest = scaled;
  }
  if (rest.size() == text.size() - at || total + group > 1e15) return std::nullopt;
  return Numeral{.text = before(text, rest).substr(at),
                 .value = std::to_string(std::llround(total + group))};
}

std::optional<Numeral> numeral_at(std::string_view text, size_t at, Notation notation) {
  const bool is_prose = notation == Notation::kProse;
  std::string_view rest = text.substr(at);
  const bool is_word_start = !is_alnum(char_at(text, at - 1));
  bool is_negative =
      (is_word_start && take(rest, {"negative ", "minus "}) && !is_digit(char_at(text, at - 2))) ||
      (may_be_sign(text, at) && take(rest, {"-", "−", "–"}));
  if (is_negative) take(rest, {"$", "\\$", "€", "£"});
  if (!is_negative) {
    rest = text.substr(at);
    is_negative = is_prose && take_sign_word(text, rest);
  }
  std::optional<Numeral> numeral;
  if (const auto east_asian = is_prose ? east_asian_numeral(text, at, rest) : std::nullopt) {
    if (east_asian->text.empty()) return std::nullopt;
    numeral = east_asian;
    rest = after(text, numeral->text);
  } else if (std::string_view part = rest;
             is_prose && take(part, {"\\frac{", "\\dfrac{"}) &&
             has(part.substr(0, part.substr(0, 14).find("}{") + 3), "-")) {
    is_negative ^= take(part, {"-"});
    const auto above = take_integer(part);
    if (!above || !take(part, {"}{"})) return std::nullopt;
    is_negative ^= take(part, {"-"});
    const auto below = take_integer(part);
    if (below && take(part, {"}"})) numeral = Numeral{.value = fraction_text(*above, *below)};
    rest = part;
  } else if (is_alpha(char_at(rest, 0))) {
    if (is_word_start) numeral = spelled_numeral_at(text, text.size() - rest.size());
    if (numeral) rest = after(text, numeral->text);
  } else if (char_at(rest, 0) != '.' || (is_word_start && char_at(text, at - 1) != '.')) {
    const size_t size = rest.size();
    numeral = take_unsigned(
        rest, is_prose,
        closes_with(before(text, rest), {"$", "€", "£"}) && !has(rest.substr(0, 8), "$"));
    if (rest.size() == size) return std::nullopt;
  }
  if (!numeral) return std::nullopt;
  static const PhraseList kNegatives = phrases_of(&Language::negatives),
                          kBelowZero = phrases_of(&Language::below_zero),
                          kHalves = phrases_of(&Language::halves);
  // The half may be that of the unit, of the scale or of another thing.
  if (is_prose && follows_unit(rest, kHalves)) numeral = Numeral();
  is_negative |= is_prose && (follows_unit(rest, kBelowZero) || take_spaced(rest, kNegatives));
  numeral->text = before(text, rest).substr(at);
  for (std::string* value : {&numeral->value, &numeral->hundredth, &numeral->unscaled}) {
    if (is_negative && !value->empty() && *value != "0") value->insert(0, 1, '-');
  }
  return numeral;
}

std::vector<Numeral> numerals_in(std::string_view prose) {
  std::vector<Numeral> numerals;
  for (size_t at = 0; at < prose.size(); ++at) {
    const char c = lower(prose[at]);
    const bool may_start =
        is_lower(c) ? !is_alpha(char_at(prose, at - 1)) && is_any(c, "zotfsenmh")
                    : is_digit(c) || is_any(c, "-.\\") || static_cast<uint8_t>(c) >= 0xC0;
    if (!may_start) continue;
    if (auto numeral = numeral_at(prose, at, Notation::kProse)) {
      at += numeral->text.size() - 1;
      numerals.push_back(*std::move(numeral));
    }
  }
  return numerals;
}

std::optional<Numeral> sole_numeral(std::string_view text, Notation notation) {
  text = skip_markup(text);
  take(text, {"+"});
  auto numeral = numeral_at(text, 0, notation);
  if (!numeral || numeral->value.empty()) return std::nullopt;
  std::string_view rest = skip_markup(after(text, numeral->text));
  take(rest, {"^\\circ", "^{\\circ", "°"});
  rest = skip_markup(rest);
  take(rest, {".", "。"});
  return skip_markup(rest).empty() ? numeral : std::nullopt;
}

bool is_same_value(std::string_view a, std::string_view b) {
  if (a == b) return !a.empty();
  if (has(b, "/")) std::swap(a, b);
  const auto x = approximate_value(a), y = approximate_value(b);
  return x && y && has(a, "/") && count_decimals(b) >= 6 &&
         agrees_to_decimals(*x, *y, count_decimals(b));
}

bool is_near_value(std::string_view value, std::string_view target, double share) {
  constexpr double kSlack = 1 + 1e-9;  // An exact half must not depend on binary rounding.
  const auto x = approximate_value(value), y = approximate_value(target);
  return x && y && std::abs(*x - *y) <= share * std::abs(*y) * kSlack;
}

bool is_restated_value(std::string_view a, std::string_view b) {
  if (a == b) return true;
  const auto x = approximate_value(a), y = approximate_value(b);
  if (!x || !y) return false;
  const auto rounds = [](double exact, std::string_view exact_text, double rounded,
                         std::string_view text) {
    const size_t decimals = count_decimals(text);
    if (std::abs(exact) < 1 && agrees_to_decimals(exact * 100, rounded, decimals)) return true;
    return decimals > 0 && (has(exact_text, "/") || count_decimals(exact_text) > decimals) &&
           agrees_to_decimals(exact, rounded, decimals);
  };
  return rounds(*x, a, *y, b) || rounds(*y, b, *x, a);
}

}  // namespace muster::eval::answers
