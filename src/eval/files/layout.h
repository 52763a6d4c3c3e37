#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <vector>

#include "base/result.h"
#include "eval/files/settings.h"
#include "eval/files/table.h"
#include "eval/scoring.h"

namespace muster::eval::files {

// What the columns of a table mean. All numbers are column indexes.
struct Layout {
  struct Part {
    std::string text;
    std::optional<size_t> column;  // Its cell follows the text.
  };

  Output type = Output::kMultipleChoice;
  std::vector<Part> prompt;  // For perplexity, the text.
  // One column with a list, or one column per choice. Empty if the settings list the choices.
  std::vector<size_t> choices;
  size_t answer = 0;                     // Not for perplexity.
  std::vector<std::string> answer_keys;  // Lead to the answer, if its cell is an object.
  // The prompt's only column, if it holds conversations. If it is also `answer`, they end with it.
  std::optional<size_t> messages;
  // The column that would be the prompt if the file had no conversations.
  std::optional<size_t> replaced_prompt;
  std::optional<size_t> system;  // Only with a chat template.
};

// Finds the columns by the settings, and otherwise by their names. Letter case, spaces and
// punctuation in a name do not matter.
//
// kDataLoss: a column is missing, or several could be meant. The message names the option to give.
Result<Layout> find_layout(const Table& table, const Settings& settings);

// The table's rows, without those that have nothing but an index or, for perplexity, no text.
std::vector<const Row*> item_rows(const Layout& layout, const Table& table, RowCount& skipped);

// The columns that have no meaning and do not number the rows.
std::vector<size_t> unused_columns(const Layout& layout, const Table& table);

// For the user: "prompt from 'question', answer from 'answer'; not used: 'id'".
std::string describe(const Layout& layout, const Table& table);

// Scores a row by the kinds of column that it names.
HeaderScore header_score(const Settings& settings);

}  // namespace muster::eval::files
