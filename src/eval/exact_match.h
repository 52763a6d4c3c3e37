#pragma once

#include <string>

#include "base/result.h"
#include "eval/scoring.h"

namespace muster::eval {

// Both functions fail only if a pattern is invalid or backtracks too much on the text.

// What the filter takes from the text; "[invalid]" without a match.
Result<std::string> apply_filter(const Filter& filter, const std::string& text);

// lm-eval's exact_match of one answer.
Result<bool> is_exact_match(const ExactMatch& options, const std::string& answer,
                            const std::string& target);

// lm-eval's answer when a filter finds nothing.
constexpr const char* kNoFilterMatch = "[invalid]";

}  // namespace muster::eval
