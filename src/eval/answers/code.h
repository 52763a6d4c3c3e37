#pragma once

#include <cstdint>
#include <string>
#include <string_view>

// Recognizes queries, shell commands and programs by their form, and compares them by their tokens.
namespace muster::eval::answers {

enum class Syntax : uint8_t { kNone, kJson, kQuery, kCommand, kProgram };

// Whether the text begins with a statement of SQL, SPARQL or Cypher. It reads a bounded part.
bool opens_query(std::string_view text);

// Never kJson. kNone for whatever may be a phrase or a formula, such as `C++` or `sqrt(2)`.
Syntax code_syntax_of(std::string_view text);

// Equal for two texts that differ only in their layout. It takes linear time.
std::string code_key(Syntax syntax, std::string_view text);

}  // namespace muster::eval::answers
