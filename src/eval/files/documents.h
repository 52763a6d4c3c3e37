#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "base/result.h"
#include "eval/answers/reading.h"
#include "eval/few_shot.h"
#include "eval/files/gold.h"
#include "eval/files/layout.h"
#include "eval/files/question_form.h"
#include "eval/files/settings.h"
#include "eval/files/table.h"

namespace muster::eval::files {

// The rows of a benchmark file as documents. Document::doc has only `context`, `choices` and
// `gold`, or `context` and `target`, or `text`, so it does not depend on how the file was saved.
// Its `target` is a list if several answers are accepted. A file of calls adds the row's `tools`.
struct FileDocuments {
  Output type = Output::kMultipleChoice;
  std::vector<Document> documents;  // At least one.
  std::optional<GoldFormat> gold_format;
  std::vector<std::string> notes;  // How the file was read, for the user.
  std::string summary{};  // The last of those notes, which says what the columns are used for.
  std::vector<std::string> places;  // Of each document, such as "line 7".
  bool has_conversations = false;   // Otherwise Document::messages only adds a system message.
  std::string dropped;         // A note for the result, on what the benchmark lacks of the file.
  std::string warning;         // The same for the user alone.
  bool lacks_targets = false;  // Document::doc then has only `context`.
  std::vector<Json> columns;   // As read_own_columns() gives them.
  answers::TargetKind kind = answers::TargetKind::kOther;
  QuestionForm form{};
  bool has_calls = false;                        // As in Layout.
  bool shows_choices = false;                    // The user's prompt lists them.
  bool has_images = false;                       // As in Table.
  ImageMap images{};                             // The caller adds those of take_images().
  std::map<Digest, std::string> image_places{};  // The same, with the file's name.
  bool has_roles = false;                        // It has conversations, system messages or tools.
  bool has_completions = false;            // Its columns `prompt` and `completion` have texts.
  std::vector<std::string> class_names{};  // Those of Table for the column of targets.
  bool has_lost_nulls = false;             // As in Table.
};

// Checks and converts every row. `preferred` settles answers that fit several formats.
// kDataLoss names the first bad cell by its line and column, or a limit that is exceeded.
Result<FileDocuments> read_documents(const Table& table, const Settings& settings,
                                     std::optional<GoldFormat> preferred = std::nullopt);

// Removes the rows without a target, unless no row has one. Returns the warning, or nothing.
// kDataLoss: no row has more than [].
Result<std::string> drop_rows_without_target(const Table& table, const Layout& layout,
                                             const Settings& settings,
                                             std::vector<const Row*>& rows);

// The answer's cell, or the text or the calls of the assistant's message in it.
Result<Json> answer_in(const Layout& layout, const Settings& settings, const Row& row);

// As answers::Problem::tools, from an Item::doc.
std::string tool_defaults_of_row(const Json& doc);

// Whether Item::doc is a row of a user's file, or of a table of responses.
bool is_file_row(const Json& doc);

// The bytes of the document's system message, context, choices and target.
size_t document_bytes(const Document& document);

}  // namespace muster::eval::files
