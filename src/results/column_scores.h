#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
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
  std::string name;                 // As the file spells it, or else the path as it was typed.
  std::vector<std::string> groups;  // Each different value, in its shortest spelling.
  std::vector<std::vector<size_t>> values;  // By document: indexes into `groups`, one per tag.
  std::vector<double> words{};              // Only for perplexity.
  std::vector<uint64_t> questions{};        // As eval::question_key(). Empty: not known.
  std::vector<std::string> notes{};         // On values that the user may see otherwise.
  // Like `values`, if a document has a score of its own in each group, as it has for each field.
  // Each entry of `values` is then sorted.
  std::vector<std::vector<double>> own_scores{};
};

// A value of eval::Item::columns as text. That of an empty cell is empty.
std::string column_value_text(const Json& cell);

// Such a text as people read it. It is printable, and "(empty)" for an empty cell.
std::string value_label(const std::string& value);

// Names a value in a link. It is value_label(), with a hash if that is not the value itself.
std::string group_key(const std::string& value);

// `documents` is the number of rows, and `columns_of` gives one as eval::Item::columns. `name` may
// be a path, and its letter case and punctuation do not matter. Equal numbers and equal Unicode
// texts are one value. If the name ends with "[]", a cell is a list of tags, or a text with tags
// between commas, semicolons or bars, and its document belongs to the group of each.
//
// kNotFound lists the columns that the task has. kUnsupported: it has over kMaxColumnValues values.
Result<ColumnCells> read_column(size_t documents, const std::function<Json(size_t)>& columns_of,
                                const std::string& name);

// The same for the documents of these items. It reads every item.
Result<ColumnCells> read_column(const eval::ItemList& items, const std::string& name,
                                bool has_examples = false);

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
