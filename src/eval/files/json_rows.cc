#include "eval/files/json_rows.h"

#include <algorithm>
#include <charconv>
#include <string>
#include <vector>

#include "eval/files/messages.h"

namespace muster::eval::files {
namespace {

constexpr std::string_view kJsonSpace = " \t\n";

size_t skip_any(std::string_view text, size_t at, std::string_view characters) {
  return std::min(text.find_first_not_of(characters, at), text.size());
}

// The offset after the object or array that begins at `at`. For anything else, and for a string
// that is not closed, it is the end of the line, so that the parser reports the error there.
size_t end_of_value(std::string_view text, size_t at) {
  int depth = 0;
  bool in_string = false;
  for (; at < text.size(); ++at) {
    const char c = text[at];
    if (c == '\n' && (in_string || depth == 0)) break;
    if (in_string && c == '\\') {
      ++at;
    } else if (c == '"') {
      in_string = !in_string;
    } else if (!in_string && (c == '{' || c == '[')) {
      ++depth;
    } else if (!in_string && (c == '}' || c == ']') && --depth <= 0) {
      return at + 1;
    }
  }
  return std::min(at, text.size());
}

// Python's json module writes a missing value of pandas as NaN.
std::string with_null_for_nan(std::string_view json) {
  std::string result;
  bool in_string = false;
  while (!json.empty()) {
    const bool is_nan = !in_string && json.starts_with("NaN");
    const std::string_view token = json.substr(0, is_nan ? 3 : json.front() == '\\' ? 2 : 1);
    if (token == "\"") in_string = !in_string;
    result += is_nan ? "null" : token;
    json.remove_prefix(token.size());
  }
  return result;
}

Result<Json> parse_row(std::string_view text, size_t begin, size_t end) {
  const std::string_view json = text.substr(begin, end - begin);
  if (json.find("NaN") != std::string_view::npos) {
    if (auto value = parse_json(with_null_for_nan(json), SIZE_MAX)) return value;
  }
  return parse_json_part(text, begin, end);
}

// The rows in an object's only array of objects; null if there is no such array.
Json* wrapped_rows(Json& object) {
  Json* found = nullptr;
  for (Json& member : object) {
    if (!member.is_array() || member.empty() || !member.front().is_object()) continue;
    if (found != nullptr) return nullptr;
    found = &member;
  }
  return found;
}

// Whether each member is a column that maps the same row labels to values.
bool is_pandas_columns(const Json& object) {
  const auto labels = [](const Json& column) -> const Json::object_t& {
    return column.get_ref<const Json::object_t&>();
  };
  const auto same_label = [](const auto& a, const auto& b) { return a.first == b.first; };
  return !object.empty() && std::all_of(object.begin(), object.end(), [&](const Json& column) {
    return column.is_object() &&
           std::ranges::equal(labels(column), labels(object.front()), same_label);
  });
}

Result<Table> table_of_pandas_columns(Json& object) {
  Table table("row");
  std::vector<Json::object_t*> columns;
  for (auto& [name, column] : object.get_ref<Json::object_t&>()) {
    MUSTER_TRY_STATUS(table.add_column(name));
    columns.push_back(&column.get_ref<Json::object_t&>());
  }
  for (size_t i = 0; i < columns.front()->size(); ++i) {
    Row row{i + 1, {}};
    for (size_t column = 0; column < columns.size(); ++column) {
      Json& cell = (columns[column]->begin() + static_cast<ptrdiff_t>(i))->second;
      if (!cell.is_null()) row.cells.emplace_back(column, std::move(cell));
    }
    MUSTER_TRY_STATUS(table.add_row(std::move(row)));
  }
  return table;
}

Result<Table> table_of_document(Json document, size_t line) {
  if (document.is_object()) {
    if (Json* rows = wrapped_rows(document)) {
      return table_of_objects(std::move(rows->get_ref<Json::array_t&>()));
    }
    if (is_pandas_columns(document)) return table_of_pandas_columns(document);
  }
  Table table("line");
  MUSTER_TRY_STATUS(table.add_object(line, std::move(document)));
  return table;
}

}  // namespace

bool looks_like_json(std::string_view text) {
  size_t at = skip_any(text, 0, kJsonSpace);
  if (text.substr(at).starts_with('[')) at = skip_any(text, at + 1, kJsonSpace);
  return text.substr(at).starts_with('{');
}

Result<Json> parse_json_part(std::string_view text, size_t begin, size_t end) {
  auto value = parse_json(text.substr(begin, end - begin), SIZE_MAX);
  if (value) return value;
  constexpr std::string_view kSyntaxError = "JSON: not valid at byte ";
  const std::string_view message = value.error().message;
  if (!message.starts_with(kSyntaxError)) return fail(value.error().in(text_position(text, begin)));
  size_t byte = 1;  // Counted from 1.
  std::from_chars(message.data() + kSyntaxError.size(), message.data() + message.size(), byte);
  return bad_file(text_position(text, std::min(begin + byte - 1, end)) +
                  ": invalid JSON; check the double quotes, commas and brackets before this place");
}

Result<Table> read_json_rows(std::string_view text) {
  size_t at = skip_any(text, 0, kJsonSpace);
  const bool is_array = text.substr(at).starts_with('[');
  if (is_array) {
    const size_t last = text.find_last_not_of(kJsonSpace);
    if (text[last] != ']') {
      return bad_file(text_position(text, at) +
                      ": this array is not closed at the end of the file");
    }
    text = text.substr(0, last);
    ++at;
  }
  Table table("line");
  size_t line = 1, counted = 0;
  for (bool is_first = true; (at = skip_any(text, at, " \t\n,")) < text.size(); is_first = false) {
    line += static_cast<size_t>(std::ranges::count(text.substr(counted, at - counted), '\n'));
    counted = at;
    const size_t end = end_of_value(text, at);
    MUSTER_TRY(Json value, parse_row(text, at, end));
    if (is_first && !is_array && skip_any(text, end, kJsonSpace) == text.size()) {
      return table_of_document(std::move(value), line);
    }
    MUSTER_TRY_STATUS(table.add_object(line, std::move(value)));
    at = end;
  }
  return table;
}

}  // namespace muster::eval::files
