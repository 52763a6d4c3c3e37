#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "eval/answers/reading.h"

// Options may be labelled by the letters of another alphabet, or by circled digits. PlainText
// replaces such labels with A, B, C or 1, 2, 3, so that the other rules need not know them.
// `labels` has the form of Language::option_labels.
namespace muster::eval::answers {

// The labels by which the problem names its answer. Empty for nearly all problems. Circled digits
// also number equations, so without a list of options the response must answer with one.
std::string_view option_labels_of(const Problem& problem, std::string_view response);

// The problem's texts in the notation of PlainText.
Problem plain_problem(const Problem& problem, std::string_view labels);

struct PlainLabel {
  std::string text;  // Empty if no label is there. A letter within a word is none.
  size_t size = 0;   // In the original.
};
// `previous` is the code of the character before `at`.
PlainLabel plain_label_at(std::string_view labels, std::string_view text, size_t at,
                          int32_t previous);

// The labels for capitals such as "AC". Any other answer stays as it is.
std::string with_own_labels(std::string_view labels, const std::string& answer);

}  // namespace muster::eval::answers
