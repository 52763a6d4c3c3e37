#pragma once

#include <optional>
#include <string_view>

#include "eval/answers/conclusion.h"
#include "eval/answers/numerals.h"
#include "eval/answers/reading.h"

// The scorer `number`.
namespace muster::eval::answers {

// The number of a target such as "1,070", "$7.00" or "5 apples".
std::optional<Numeral> target_number(std::string_view target);

// The answer is a Numeral's value.
Finding find_number(std::string_view question, std::string_view reply);
// The same, ignoring marks.
Finding find_unmarked_number(std::string_view question, std::string_view reply);

// "15%" is both 15 and 0.15. "2 million" is also 2 if the question speaks of millions.
bool is_target_number(const Problem& problem, const Finding& found);

}  // namespace muster::eval::answers
