#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "eval/answers/conclusion.h"
#include "eval/answers/reading.h"

// The scorer `contains`.
namespace muster::eval::answers {

// `where` is the marked answer, or else the whole reply. `answer` is its vote: its words that are
// not in the question.
Finding find_statement(std::string_view question, std::string_view reply);

// Where the statement has one of the targets.
std::optional<std::string_view> find_target(const Problem& problem, const Finding& statement);

}  // namespace muster::eval::answers
