#pragma once

#include <string>
#include <string_view>

#include "eval/answers/marks.h"

// The part of the scorer `math` that needs no algebra. The file is not math.h, which C has.
namespace muster::eval::answers {

// The formula without delimiters, spacing, fonts, a unit or a leading "x =". A number becomes a
// Numeral's value.
std::string plain_formula(std::string_view text);

// Whether a plain_formula() is clearly one. Numbers, names, dates and versions are not.
bool looks_like_formula(std::string_view plain);
// Whether a plain_formula() is made of words, as "Evelyn" and "Apollo 11" are.
bool looks_like_prose(std::string_view plain);

}  // namespace muster::eval::answers
