#pragma once

#include <string_view>

#include "eval/answers/stance.h"
#include "eval/answers/words.h"

namespace muster::eval::answers {

using Places = std::vector<std::string_view>;

// Where the text asserts one of the targets.
Places asserted_places(std::string_view question, std::string_view text,
                       std::span<const std::string> targets);

// Finds short answers in a text, in the forms in which people write the same answer
// (docs/reference/scorers.md). It refers to the text.
class PhraseMatcher {
 public:
  // `question` has joined() words. It may name a label, so one is never taken for a quotation.
  PhraseMatcher(std::string_view question, std::string_view text, bool finds_labels = false);

  // Where the text mentions the target. A quotation of the question does not count.
  [[nodiscard]] Places find(std::string_view target) const;

 private:
  [[nodiscard]] Places find_words(std::span<const Word> target) const;
  [[nodiscard]] Places find_parts(std::span<const Word> target) const;
  [[nodiscard]] Places find_surname(std::span<const Word> name) const;
  [[nodiscard]] bool is_stated(size_t begin, size_t end) const;
  [[nodiscard]] bool is_asked(std::span<const Word> words) const;

  std::string_view text_;
  Words words_;
  std::string_view question_;
  bool finds_labels_;
};

}  // namespace muster::eval::answers
