#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"

// Finds JSON in a reply, and compares it by value.
namespace muster::eval::answers {

// The outermost objects and arrays, valid or not. The "[1]" and "{name}" of a sentence are none.
std::vector<std::string_view> json_parts(std::string_view text);

// Equal for equal values. The error is the reason of a miss.
Result<std::string> json_key(std::string_view text);

// The reason of a miss, which names the first key that differs. Both texts have a json_key().
std::string json_difference(std::string_view target, std::string_view answer);

}  // namespace muster::eval::answers
