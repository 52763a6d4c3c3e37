#pragma once

#include <string_view>

#include "eval/answers/conclusion.h"
#include "eval/answers/options.h"

// The scorer `letter`.
namespace muster::eval::answers {

// The capital of a target such as "B", "(b)", "B. Paris" or an option's text, or 0.
char target_letter(const Options& options, std::string_view target);

// The answer is a capital.
Finding find_letter(const Options& options, std::string_view reply);

}  // namespace muster::eval::answers
