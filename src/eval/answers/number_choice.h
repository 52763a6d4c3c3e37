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

  // Whether the first sentence answers a question that gives nothing to calculate with, and the
  // rest only adds other facts.
  [[nodiscard]] bool states_fact(std::string_view first, std::string_view rest) const;

  // `follows_mark`: a number at the start is the result.
  [[nodiscard]] Choice choose(std::string_view sentence, bool follows_mark) const;

 private:
  std::set<std::string> given_;
  std::string_view question_;
  bool may_ask_for_percent_ = true;
  std::string asked_unit_;  // "apples" for "How many apples ...?"
};

}  // namespace muster::eval::answers
