#include "eval/files/documents.h"

#include <algorithm>

#include "eval/files/choices.h"
#include "eval/files/layout.h"
#include "eval/files/limits.h"
#include "eval/files/messages.h"
#include "eval/text.h"

namespace muster::eval::files {
namespace {

tl::unexpected<Error> oversized_item(const std::string& place, size_t bytes) {
  return bad_file(place + ": the item has " + std::to_string(bytes) + " bytes, but at most " +
                  std::to_string(kMaxItemBytes) + " are allowed; shorten or split it");
}

Result<std::string> text_at(const Table& table, const Row& row, size_t column) {
  auto text = cell_text(row.at(column));
  if (!text) return fail(text.error().in(table.place(row, column)));
  return text;
}

Result<std::string> render_prompt(const Table& table, const Layout& layout, const Row& row) {
  std::string prompt;
  bool has_value = false;
  for (const Layout::Part& part : layout.prompt) {
    prompt += part.text;
    if (!part.column) continue;
    MUSTER_TRY(const std::string value, text_at(table, row, *part.column));
    has_value |= !is_blank(value);
    prompt += value;
    if (prompt.size() > kMaxItemBytes) {
      return oversized_item(table.place(row, *part.column), prompt.size());
    }
  }
  const std::optional<size_t> first = layout.prompt.front().column;
  if (first && !has_value) return bad_file(table.place(row, *first) + ": the cell is empty");
  return prompt;
}

Result<std::string> answer_of(const Table& table, const Layout& layout, const Row& row) {
  MUSTER_TRY(std::string answer, text_at(table, row, layout.answer));
  if (is_blank(answer)) return bad_file(table.place(row, layout.answer) + ": the answer is empty");
  return answer;
}

// For multiple choice, the answer goes to `questions`, because its format depends on all rows.
Result<Document> read_row(const Table& table, const Layout& layout, const Settings& settings,
                          const Row& row, std::vector<Question>& questions) {
  Document document;
  MUSTER_TRY(std::string prompt, render_prompt(table, layout, row));
  if (layout.type == Output::kRolling) {
    document.words = count_words(prompt);
    document.bytes = std::ssize(prompt);
    document.target = std::move(prompt);
    return document;
  }
  document.context = std::move(prompt);
  if (layout.type == Output::kGenerate) {
    MUSTER_TRY(document.target, answer_of(table, layout, row));
    return document;
  }
  MUSTER_TRY(Question question, read_choices(table, row, layout.choices, settings));
  MUSTER_TRY(const std::string answer, answer_of(table, layout, row));
  question.answer = strip(answer);
  document.choices = question.choices;
  questions.push_back(std::move(question));
  return document;
}

Json canonical_doc(const Document& document, Output type) {
  if (type == Output::kRolling) return {{"text", document.target}};
  if (type == Output::kGenerate)
    return {{"context", document.context}, {"target", document.target}};
  return {{"context", document.context}, {"choices", document.choices}, {"gold", document.gold}};
}

Status read_rows(const Table& table, const std::vector<const Row*>& rows, const Layout& layout,
                 const Settings& settings, std::vector<Document>& documents,
                 std::vector<Question>& questions) {
  size_t total_bytes = 0, total_choices = 0;
  for (const Row* row : rows) {
    MUSTER_TRY(Document document, read_row(table, layout, settings, *row, questions));
    const size_t bytes = document_bytes(document);
    if (bytes > kMaxItemBytes) return oversized_item(table.place(row->number), bytes);
    total_bytes += bytes;
    total_choices += document.choices.size();
    if (total_bytes > kMaxTextBytes || total_choices > kMaxValues) {
      return bad_file(table.place(row->number) +
                      ": the items up to here exceed 256 MiB or 4,000,000 choices; split the file");
    }
    documents.push_back(std::move(document));
  }
  return {};
}

// pandas writes whole numbers in this way when their column has an empty cell.
bool has_float_target(const Document& document) {
  return document.target.ends_with(".0") &&
         document.target.find_first_not_of("-0123456789.") == std::string::npos;
}

}  // namespace

Result<FileDocuments> read_documents(const Table& table, const Settings& settings,
                                     std::optional<GoldFormat> preferred) {
  MUSTER_TRY(const Layout layout, find_layout(table, settings));
  MUSTER_TRY_STATUS(check_keys_apply(settings, layout.type));
  const std::vector<const Row*> rows = item_rows(layout, table);
  if (rows.empty()) return bad_file("the file has a header but no rows");
  FileDocuments file{layout.type, {}, std::nullopt, table.notes};
  if (const size_t skipped = table.rows().size() - rows.size(); skipped > 0) {
    file.notes.push_back("rows skipped because they have only an index: " +
                         std::to_string(skipped));
  }
  std::vector<Question> questions;
  MUSTER_TRY_STATUS(read_rows(table, rows, layout, settings, file.documents, questions));
  std::string summary = std::to_string(file.documents.size()) +
                        (file.documents.size() == 1 ? " item, " : " items, ") +
                        task_type_name(layout.type);
  if (layout.type == Output::kMultipleChoice) {
    const auto place = [&](size_t row) { return table.place(*rows[row], layout.answer); };
    MUSTER_TRY(const Golds golds,
               resolve_golds(questions, {settings.gold_format, preferred, place}));
    for (size_t i = 0; i < questions.size(); ++i) file.documents[i].gold = golds.indexes[i];
    file.gold_format = golds.format;
    summary += "; the answers are " + describe(golds.format);
  }
  file.notes.push_back(summary + "; " + describe(layout, table));
  if (layout.type == Output::kGenerate && std::ranges::all_of(file.documents, has_float_target)) {
    file.notes.emplace_back("every answer ends with '.0', which the model must write too");
  }
  for (Document& document : file.documents) document.doc = canonical_doc(document, layout.type);
  return file;
}

size_t document_bytes(const Document& document) {
  size_t bytes = document.context.size() + document.target.size();
  for (const std::string& choice : document.choices) bytes += choice.size() + 1;
  return bytes;
}

}  // namespace muster::eval::files
