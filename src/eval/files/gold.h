#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "base/result.h"

namespace muster::eval::files {

// How a file names the right choice.
enum class GoldFormat : uint8_t { kIndex0, kIndex1, kLetter, kText, kLetterOrText };

// As --gold_format takes it: "index0", "index1", "letter" or "text".
std::string to_string(GoldFormat format);
// "counted from 0", "letters", ...
std::string describe(GoldFormat format);

// The choices of one row, and its answer as the file has it.
struct Question {
  std::vector<std::string> choices;
  std::vector<std::string> labels;  // The row's own, if it has any. They replace A, B, C, ...
  std::string answer;
  std::vector<int64_t> gaps;  // The positions of null choices, ascending. An index counts them.
};

struct Golds {
  std::vector<int64_t> indexes;  // One per question, from 0.
  GoldFormat format = GoldFormat::kIndex0;
};

struct GoldOptions {
  std::optional<GoldFormat> format;     // Absent: infer it.
  std::optional<GoldFormat> preferred;  // Wins if several formats fit.
  // Names a question's answer in an error, such as "line 7, column 'gold'".
  std::function<std::string(size_t question)> place;
};

// Finds each question's right choice. A format is inferred only if it fits every question, and if
// every other format that fits them all gives the same choices.
//
// kDataLoss: no format fits, or the answers are ambiguous. The message names --gold_format then.
Result<Golds> resolve_golds(const std::vector<Question>& questions, const GoldOptions& options);

}  // namespace muster::eval::files
