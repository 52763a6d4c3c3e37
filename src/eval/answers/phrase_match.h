#pragma once

#include <optional>
#include <string_view>

#include "eval/answers/words.h"

namespace muster::eval::answers {

// Finds short answers in a text, in the forms in which people write the same answer
// (docs/reference/scorers.md). It refers to the text.
class PhraseMatcher {
 public:
  PhraseMatcher(std::string_view question, std::string_view text);

  // Where the text states the target. A denial or a quotation of the question does not count.
  [[nodiscard]] std::optional<std::string_view> find(std::string_view target) const;

 private:
  [[nodiscard]] std::optional<std::string_view> find_words(std::span<const Word> target) const;
  [[nodiscard]] std::optional<std::string_view> find_parts(std::span<const Word> target) const;
  [[nodiscard]] std::optional<std::string_view> find_surname(std::span<const Word> name) const;
  [[nodiscard]] bool is_stated(size_t begin, size_t end) const;
  [[nodiscard]] bool is_asked(std::span<const Word> words) const;

  std::string_view text_;
  Words words_;
  std::string question_;  // Its joined words.
};

}  // namespace muster::eval::answers
