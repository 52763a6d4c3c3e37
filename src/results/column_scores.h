#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "base/json.h"
#include "base/result.h"
#include "eval/item_list.h"
#include "eval/statistics/interval.h"

// A task's score for each value of one of the user's columns. The values are as private as the
// task's texts, so no result stores these scores. Each reader of the texts computes them.
namespace muster::results {

inline constexpr size_t kMaxColumnValues = 200;

// One column of a task, with an entry for each document.
struct ColumnCells {
  std::string name;  // As the file spells it.
  std::vector<std::string> values;
  std::vector<double> words{};  // Only for perplexity.
};

// A value of eval::Item::columns as text. That of an empty cell is empty.
std::string column_value_text(const Json& cell);

// Reads every item. Letter case and punctuation in `name` do not matter.
//
// kNotFound lists the columns that the task has. kUnsupported: it has over kMaxColumnValues values.
Result<ColumnCells> read_column(const eval::ItemList& items, const std::string& name);

struct ValueScore {
  std::string value;
  int64_t documents = 0, ungraded = 0;  // The first count includes the second.
  // These three are absent if a document is ungraded, because the score is then incomplete.
  std::optional<double> score{}, standard_error{};
  std::optional<eval::Interval> interval{};  // 95%.
};

// One entry per value: numbers in ascending order, then texts, and then the empty cell.
//
// `scores` has each document's value, as read_document_values() gives it, or NaN if it has none. It
// is as long as the column (checked). If all lie in [0, 1], the intervals are Wilson's. If the
// column has `words`, they are log-likelihoods, and each score is a word perplexity.
std::vector<ValueScore> scores_by_value(const ColumnCells& column,
                                        const std::vector<double>& scores);

// The keys are value, n, ungraded, score, stderr, low and high. The last four may be null.
Json value_score_json(const ValueScore& score);

}  // namespace muster::results
