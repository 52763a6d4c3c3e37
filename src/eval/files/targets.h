#pragma once

#include <cstddef>
#include <functional>
#include <string>
#include <vector>

#include "base/json.h"
#include "base/result.h"
#include "eval/files/settings.h"
#include "eval/files/table.h"

// The answers of an exact-match benchmark.
namespace muster::eval::files {

struct Target {
  std::string example;                // What follows the context in a few-shot example.
  std::vector<std::string> accepted;  // At least one.
  bool had_thinking = false;
};

// A cell is one answer, a list of accepted answers, or SQuAD's {"text": [...]}.
// Thinking before an answer is removed, unless the format is kText.
// kDataLoss: an answer is empty, or does not have Settings::target_format.
Result<Target> read_target(const Json& cell, const Settings& settings);

// Null unless the cell is text that holds a list. "(1, 2)" is more often a point than a tuple.
Json list_in_text(const Json& cell);

inline constexpr char kListInTextAdvice[] =
    " is a list written as text; pass --target_format list to accept any of its elements, or "
    "--target_format text if the model must write the list";

// Text such as "['70']" may be the answer or a list of answers. kDataLoss if the whole column looks
// like such lists. If only some cells do, a warning is appended to `notes`.
Status check_lists_in_text(const Table& table, const std::vector<const Row*>& rows, size_t column,
                           const std::function<Json(const Row&)>& answer_in,
                           std::vector<std::string>& notes);

}  // namespace muster::eval::files
