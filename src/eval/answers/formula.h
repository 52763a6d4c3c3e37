#pragma once

#include <string>
#include <string_view>

#include "eval/answers/conclusion.h"
#include "eval/answers/reading.h"

// The part of the scorer `math` that needs no algebra. The file is not math.h, which C has.
namespace muster::eval::answers {

// The formula without delimiters, spacing, fonts, a unit or a leading "x =". A number becomes a
// Numeral's value.
std::string plain_formula(std::string_view text);

// The answer is a plain_formula(). Several answers become a list, which only a list can equal.
Finding find_formula(std::string_view question, std::string_view reply);

// Whether a target is written alike, or is the same number.
bool is_target_formula(const Problem& problem, const Finding& found);

// Whether a plain_formula() is clearly one. Numbers, names, dates and versions are not.
bool looks_like_formula(std::string_view plain);
// Whether a plain_formula() is made of words, as "Evelyn" and "Apollo 11" are.
bool looks_like_prose(std::string_view plain);

}  // namespace muster::eval::answers
