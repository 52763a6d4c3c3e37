#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

// Recognizes queries, shell commands and programs by their form, and compares them by their tokens.
namespace muster::eval::answers {

enum class Syntax : uint8_t { kNone, kJson, kQuery, kCommand, kProgram };

// Whether the text begins with a statement of SQL, SPARQL or Cypher. It reads a bounded part.
bool opens_query(std::string_view text);

// Never kJson. kNone for whatever may be a phrase or a formula, such as `C++` or `sqrt(2)`.
Syntax code_syntax_of(std::string_view text);

// Whether the text begins with a keyword that opens a clause or a further statement.
bool continues_query(std::string_view text);

// The query up to a semicolon that no further statement follows.
std::string_view without_remark(std::string_view query);

// The first place where the text has all tokens of `code`, which is one line.
std::optional<std::string_view> find_code(Syntax syntax, std::string_view code,
                                          std::string_view text);

// Equal for two texts that differ only in their layout. It takes linear time.
std::string code_key(Syntax syntax, std::string_view text);

}  // namespace muster::eval::answers
