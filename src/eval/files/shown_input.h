#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/json.h"
#include "base/result.h"
#include "eval/files/layout.h"
#include "eval/files/settings.h"
#include "eval/files/table.h"

// What a judge is shown of a table of responses: the model's input, and no person's verdict.
namespace muster::eval::files {

// Stands for an image, a sound or a video in a text. `content` is its name, its hash or its data.
std::string media_label(const std::string& content);
bool has_media_label(std::string_view text);

// True for true, yes, 1, correct, right and pass, and false for their opposites, in any case.
std::optional<bool> verdict_in_cell(const Json& cell);

// Drops the layout's answer if it was guessed and may be a person's verdicts on the responses.
// `notes` gets the flags that decide, unless the column's name makes it the labels.
void hide_guessed_verdicts(const Table& table, const Settings& settings, Layout& layout,
                           std::vector<std::string>& notes);

// The columns beside the prompt that the model will have seen: a system message, earlier turns, and
// passages or further parts of the question. Only their names decide, because any other column may
// hold a person's comments. With --prompt, only the system message is added.
class ShownInput {
 public:
  // `table` must outlive the result. kDataLoss: --system_column names no column.
  static Result<ShownInput> find(const Table& table, const Settings& settings,
                                 const Layout& layout);

  // A list of {role, content}, which may be empty. `question` is the row's text by the layout.
  [[nodiscard]] Json messages_of(const Row& row, const std::string& question) const;

  // The system message, and all other input as one text. That includes cells which are too short to
  // show to a judge. Both are empty if the model saw only the question.
  [[nodiscard]] std::pair<std::string, std::string> whole_input(const Row& row,
                                                                const std::string& question) const;

  // Adds these columns to `layout`, and a note on the running text that the judge lacks.
  void describe(Layout& layout, std::vector<std::string>& notes) const;

 private:
  explicit ShownInput(const Table& table) : table_(&table) {}

  const Table* table_;
  std::optional<size_t> question_, system_, conversation_;
  std::vector<size_t> inputs_, short_inputs_, unseen_;
  std::vector<size_t> media_;
};

}  // namespace muster::eval::files
