#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"

namespace muster::eval::files {

// Literal text, followed by a placeholder unless `column` is empty.
struct PromptPart {
  std::string text;
  std::string column;
};

// Splits a prompt such as "Q: {question}\nA:". As in Python's str.format(), "{{" and "}}" are
// literal braces. kDataLoss for a brace without its partner, and for an empty placeholder.
Result<std::vector<PromptPart>> parse_prompt(std::string_view prompt);

}  // namespace muster::eval::files
