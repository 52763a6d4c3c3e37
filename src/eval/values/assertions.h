// promptfoo's assertions that name no answer, but can be checked without a model or a program
// (docs/reference/benchmark-files.md#other-tools-files).
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "base/json.h"

namespace muster::eval::values {

// One line of a target, such as `not-contains: "sorry"`. A row's assertions have a line each.
// None if muster cannot check this type with this value.
std::optional<std::string> assertion_line(const std::string& type, const Json& value);

// The reason of a miss, or an empty text if every assertion holds. None unless the target consists
// of such lines. As in promptfoo, the whole response is compared, letter by letter.
std::optional<std::string> check_assertions(std::string_view target, std::string_view response);

}  // namespace muster::eval::values
