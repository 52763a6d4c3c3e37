#pragma once

#include <string_view>

#include "eval/answers/code.h"
#include "eval/answers/reading.h"

// JSON and code must equal the whole answer. They are read as written, and not as PlainText.
namespace muster::eval::answers {

struct StructuredTarget {
  Syntax syntax = Syntax::kNone;
  std::string_view text{};  // Without its code fence.
};

// In a file of code, any target with an operator or a bracket is code too.
StructuredTarget structured_target(std::string_view target, bool is_in_file_of_code = false);

// The answer and the vote are not bounded. The target has a syntax.
Reading read_structured(const StructuredTarget& target, std::string_view question,
                        std::string_view response);

}  // namespace muster::eval::answers
