#pragma once

#include <cstddef>
#include <vector>

#include "base/result.h"
#include "eval/files/gold.h"
#include "eval/files/settings.h"
#include "eval/files/table.h"

namespace muster::eval::files {

// The choices of one row, without its answer. `columns` is Layout::choices.
//
// A single column holds a list, a list literal, an object such as {"A": "yes", "B": "no"} or
// {"text": [...], "label": [...]}, a list of labelled choices, or text with separators. With one
// column per choice, the last ones may be empty. kDataLoss, with line and column, unless there are
// 2 to 256 choices with text.
Result<Question> read_choices(const Table& table, const Row& row,
                              const std::vector<size_t>& columns, const Settings& settings);

}  // namespace muster::eval::files
