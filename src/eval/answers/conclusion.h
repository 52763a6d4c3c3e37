#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <string_view>

#include "eval/answers/marks.h"

// Decides which of the answers in a reply is the one that it gives. It never sees the target.
namespace muster::eval::answers {

enum class Outcome : uint8_t {
  kNothing,
  kAnswer,
  kStatement,  // Words that may contain the answer. `answer` is only their vote.
  kHedge,      // Several answers are offered. `answer` lists some, and `where` covers them.
  kUnfit,      // The answer is of another kind, such as a formula instead of a number.
};

struct Finding {
  Outcome outcome = Outcome::kNothing;
  std::string answer;  // Equal for answers that are the same.
  std::string_view where;
  bool is_marked = false;

  explicit operator bool() const { return outcome != Outcome::kNothing; }
};

// How one scorer reads.
struct AnswerReader {
  std::function<Finding(const Mark&)> marked;
  std::function<Finding(std::string_view)> unmarked;
};

// A marked answer wins over unmarked ones. A later one replaces it after a correction or further
// reasoning, or if it is marked more firmly.
Finding find_conclusion(std::string_view reply, const AnswerReader& reader);

// Both answers as one hedge. `first` starts before `second`.
Finding hedge_between(const Finding& first, const Finding& second);

}  // namespace muster::eval::answers
