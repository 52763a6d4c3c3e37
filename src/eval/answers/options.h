#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "eval/answers/conclusion.h"
#include "eval/answers/reading.h"
#include "eval/answers/words.h"

namespace muster::eval::answers {

// The capital of the "B." or "(b)" or "**B)**" that starts a line, which it removes, or 0.
char take_option_label(std::string_view& line);
// The article "A", the pronoun "I", or a small letter within a sentence.
bool is_ordinary_word(char letter, std::string_view tail);

// The options of a multiple-choice problem: its choices, or else the last list in its question.
// It refers to the problem's strings.
class Options {
 public:
  explicit Options(const Problem& problem);

  [[nodiscard]] bool are_known() const { return !texts_.empty(); }
  // True for any capital if the options are unknown.
  [[nodiscard]] bool has_letter(char letter) const;
  // The letter of the only option that says just this, or 0.
  [[nodiscard]] char letter_of(std::string_view text) const;
  // The letter of "D. A and B only", which has an option's label and exactly its text, or 0.
  [[nodiscard]] char letter_of_line(std::string_view line) const;
  // The option whose text the sentence states, or a hedge if it states several.
  [[nodiscard]] Finding stated_in(std::string_view sentence) const;

 private:
  std::vector<std::string_view> texts_;
};

}  // namespace muster::eval::answers
