#pragma once

#include <set>
#include <string>
#include <string_view>

#include "eval/answers/conclusion.h"

namespace muster::eval::answers {

// Chooses the number that one sentence states as its result, such as 975 in "After 3 years, he has
// 900 + 75 = $975".
class NumberChooser {
 public:
  struct Choice {
    Finding finding;
    bool is_given = false;       // The question has this number too.
    bool is_incidental = false;  // It looks like no result, as in "after 3 years".
    bool has_formula = false;    // The sentence has numbers that are parts of a formula.
  };

  // It prefers a number with this unit, or else with the one that the question asks for.
  explicit NumberChooser(std::string_view question, std::string_view unit = "");

  // Whether the question gives too few numbers for a calculation.
  [[nodiscard]] bool asks_for_fact() const { return has_question_ && given_.size() <= 1; }

  // `follows_mark`: a number at the start is the result.
  [[nodiscard]] Choice choose(std::string_view sentence, bool follows_mark) const;

 private:
  std::set<std::string> given_;
  bool has_question_ = false, may_ask_for_percent_ = true;
  std::string asked_unit_;  // "apples" for "How many apples ...?"
};

}  // namespace muster::eval::answers
