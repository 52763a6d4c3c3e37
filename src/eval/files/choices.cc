#include "eval/files/choices.h"

#include <algorithm>

#include "eval/files/json_rows.h"
#include "eval/files/limits.h"
#include "eval/files/messages.h"
#include "eval/text.h"
#include "eval/values/list_literal.h"

namespace muster::eval::files {
namespace {

// Parquet gives every row the same keys, so a null value is no choice.
Status add_labelled_choice(const std::string& label, const Json& value, Question& question) {
  if (value.is_null()) {
    question.gaps.push_back(std::ssize(question.choices) + std::ssize(question.gaps));
    return {};
  }
  MUSTER_TRY(std::string text, cell_text(value));
  question.choices.push_back(std::move(text));
  question.labels.push_back(label);
  return {};
}

// The label and the text in {"label": "A", "text": "a"}, or in an entry of a Parquet map.
Result<std::pair<const Json*, const Json*>> label_and_text(const Json& entry) {
  for (const auto& [label, text] : {std::pair("label", "text"), std::pair("key", "value")}) {
    if (entry.contains(label) && entry.contains(text))
      return std::pair(&entry[label], &entry[text]);
  }
  return bad_file("a choice must be one value, or an object with 'label' and 'text'");
}

Result<Question> choices_in_list(const Json& list) {
  Question question;
  if (list.empty() || !list.front().is_object()) {
    MUSTER_TRY(question.choices, texts_of(list));
    return question;
  }
  for (const Json& entry : list) {
    MUSTER_TRY(const auto parts, label_and_text(entry));
    MUSTER_TRY(const std::string label, cell_text(*parts.first));
    MUSTER_TRY_STATUS(add_labelled_choice(label, *parts.second, question));
  }
  return question;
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
    MUSTER_TRY_STATUS(add_labelled_choice(label, value, question));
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

// As in "P(A|B)".
bool has_bar_in_brackets(std::string_view text) {
  bool is_open = false, has_bar = false;
  for (const char c : text) {
    const bool closes = c == ')' || c == ']' || c == '}';
    if (closes && has_bar) return true;
    is_open = !closes && (is_open || c == '(' || c == '[' || c == '{');
    has_bar |= is_open && c == '|';
  }
  return false;
}

Result<Question> choices_in_text(const std::string& text, const std::string& separator) {
  if (const auto value = separator.empty() ? values::parse_list_literal(text) : std::nullopt) {
    if (value->is_array()) return choices_in_list(*value);
    // JSON's true is a typed value, which cell_text() spells as Python does.
    const auto object = parse_json_as_written(text);
    return choices_in_object(object ? *object : *value);
  }
  const bool is_bracketed = text.starts_with('[') || text.starts_with('{');
  if ((separator.empty() ? is_bracketed : separator == ",") && values::has_split_numbers(text)) {
    return bad_file(quote(text) +
                    R"( may have separators inside its numbers; write it as ["1,000", "100"])");
  }
  if (!separator.empty()) return Question{.choices = split_choices(text, separator)};
  if (!is_bracketed && text.find('|') != std::string::npos && !has_bar_in_brackets(text)) {
    return Question{.choices = split_choices(text, "|")};
  }
  return bad_file(
      quote(text) + R"( is not a list; write it as ["a", "b"])" +
      (is_bracketed ? "" : ", or name what separates the choices with --choice_separator"));
}

Result<Question> choices_in_cell(const Json& cell, const std::string& separator) {
  if (cell.is_null()) return bad_file("the cell is empty");
  if (cell.is_object()) return choices_in_object(cell);
  if (cell.is_array()) return choices_in_list(cell);
  MUSTER_TRY(const std::string text, cell_text(cell));
  return choices_in_text(text, separator);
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
  Result<Question> question = Question{.choices = settings.choices};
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
