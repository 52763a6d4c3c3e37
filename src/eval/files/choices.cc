#include "eval/files/choices.h"

#include <algorithm>

#include "eval/files/limits.h"
#include "eval/files/list_literal.h"
#include "eval/files/messages.h"
#include "eval/text.h"

namespace muster::eval::files {
namespace {

Result<std::vector<std::string>> texts_of(const Json& list) {
  std::vector<std::string> texts;
  for (const Json& element : list) {
    MUSTER_TRY(std::string text, cell_text(element));
    texts.push_back(std::move(text));
  }
  return texts;
}

Result<Question> choices_in_object(const Json& object) {
  Question question;
  if (const Json& texts = get_or_null(object, "text"); texts.is_array()) {
    MUSTER_TRY(question.choices, texts_of(texts));
    MUSTER_TRY(question.labels, texts_of(get_or_null(object, "label")));
    if (question.labels.empty() || question.labels.size() == texts.size()) return question;
    return bad_file("'text' and 'label' differ in length");
  }
  for (const auto& [label, value] : object.items()) {
    if (value.is_null()) continue;  // Parquet gives every row the same keys.
    MUSTER_TRY(std::string text, cell_text(value));
    question.choices.push_back(std::move(text));
    question.labels.push_back(label);
  }
  return question;
}

std::vector<std::string> split_choices(std::string_view text, std::string_view separator) {
  std::vector<std::string> choices;
  for (size_t at = 0; at <= text.size() && choices.size() <= kMaxChoices;) {
    const size_t end = std::min(text.find(separator, at), text.size());
    choices.push_back(strip(text.substr(at, end - at)));
    at = end + separator.size();
  }
  return choices;
}

Result<Question> choices_in_text(const std::string& text, const std::string& separator) {
  if (!separator.empty()) return Question{split_choices(text, separator), {}, ""};
  if (auto list = parse_list_literal(text, kMaxChoices)) return Question{*std::move(list), {}, ""};
  if (const auto object = parse_json(text, kMaxItemBytes); object && object->is_object()) {
    return choices_in_object(*object);
  }
  const bool is_bracketed = text.starts_with('[') || text.starts_with('{');
  if (!is_bracketed && text.find('|') != std::string::npos) {
    return Question{split_choices(text, "|"), {}, ""};
  }
  return bad_file(
      quote(text) + R"( is not a list; write it as ["a", "b"])" +
      (is_bracketed ? "" : ", or name what separates the choices with --choice_separator"));
}

Result<Question> choices_in_cell(const Json& cell, const std::string& separator) {
  if (cell.is_null()) return bad_file("the cell is empty");
  if (cell.is_object()) return choices_in_object(cell);
  if (!cell.is_array()) return choices_in_text(cell_text(cell).value_or(""), separator);
  MUSTER_TRY(std::vector<std::string> choices, texts_of(cell));
  return Question{std::move(choices), {}, ""};
}

Status check_choices(const std::vector<std::string>& choices) {
  if (choices.size() < 2) return bad_file("a question needs at least 2 choices");
  if (choices.size() > kMaxChoices) return bad_file("a question may have at most 256 choices");
  const auto empty = std::ranges::find_if(choices, is_blank);
  if (empty == choices.end()) return {};
  return bad_file("choice " + std::to_string(empty - choices.begin() + 1) + " of " +
                  std::to_string(choices.size()) + " is empty");
}

Result<Question> choices_in_columns(const Table& table, const Row& row,
                                    const std::vector<size_t>& columns) {
  Question question;
  for (const size_t column : columns) {
    auto text = cell_text(row.at(column));
    if (!text) return fail(text.error().in(table.place(row, column)));
    question.choices.push_back(*std::move(text));
  }
  while (question.choices.size() > 2 && is_blank(question.choices.back())) {
    question.choices.pop_back();
  }
  const auto empty = std::ranges::find_if(question.choices, is_blank);
  if (empty == question.choices.end()) return question;
  const size_t column = columns[static_cast<size_t>(empty - question.choices.begin())];
  return bad_file(table.place(row, column) + ": the choice is empty");
}

}  // namespace

Result<Question> read_choices(const Table& table, const Row& row,
                              const std::vector<size_t>& columns, const Settings& settings) {
  Result<Question> question = Question{settings.choices, {}, ""};
  if (columns.size() > 1) {
    question = choices_in_columns(table, row, columns);
    if (!question) return question;
  } else if (columns.size() == 1) {
    question = choices_in_cell(row.at(columns.front()), settings.choice_separator);
  }
  const Status checked = question ? check_choices(question->choices) : fail(question.error());
  if (checked) return question;
  return fail(checked.error().in(columns.empty() ? "'choices' in the task file"
                                                 : table.place(row, columns.front())));
}

}  // namespace muster::eval::files
