#include "eval/files/table.h"

#include <algorithm>
#include <cctype>

#include "base/lower_case.h"
#include "eval/files/limits.h"
#include "eval/files/messages.h"
#include "eval/text.h"

namespace muster::eval::files {
namespace {

// The depth is bounded by parse_json().
size_t count_values(const Json& value) {
  size_t count = 1;
  if (!value.is_structured()) return count;
  for (const Json& element : value) count += count_values(element);
  return count;
}

size_t count_text_bytes(const Json& value) {
  if (value.is_string()) return value.get_ref<const std::string&>().size();
  size_t bytes = 0;
  if (!value.is_structured()) return bytes;
  for (const auto& member : value.items())
    bytes += member.key().size() + count_text_bytes(member.value());
  return bytes;
}

}  // namespace

const Json& Row::at(size_t column) const {
  static const Json kEmpty;
  const auto found = std::ranges::lower_bound(cells, column, {}, &std::pair<size_t, Json>::first);
  return found != cells.end() && found->first == column ? found->second : kEmpty;
}

const Json& Row::value_at(size_t column) const {
  const auto found = typed.find(column);
  return found != typed.end() ? found->second : at(column);
}

void Table::take_types_from(Table typed) {
  if (typed.columns_ != columns_ || typed.rows_.size() != rows_.size()) return;
  for (size_t i = 0; i < rows_.size(); ++i) {
    for (auto& [column, cell] : typed.rows_[i].cells) {
      if (cell.is_structured() && cell != rows_[i].at(column))
        rows_[i].typed[column] = std::move(cell);
    }
  }
}

Status Table::add_column(std::string name, std::optional<size_t> parent) {
  if (columns_.size() == kMaxColumns) return bad_file("more than 1,000 columns; remove some");
  column_by_name_.emplace(name, columns_.size());
  meanings_.push_back(column_key(name));
  parents_.push_back(parent);
  columns_.push_back(std::move(name));
  return {};
}

Status Table::add_row(Row row) {
  if (row.cells.empty()) return {};
  for (const auto& cell : row.cells) values_ += count_values(cell.second);
  if (rows_.size() == kMaxRows) return bad_file("more than 1,000,000 rows; split the file");
  MUSTER_TRY_STATUS(check_values());
  rows_.push_back(std::move(row));
  return {};
}

Status Table::check_values() const {
  if (values_ <= max_values_) return {};
  return bad_file("more than " + std::to_string(max_values_ / 1'000'000) +
                  ",000,000 values; split the file");
}

Status Table::fill_column(size_t column, const std::function<Json(const Row&)>& cell_of) {
  for (Row& row : rows_) {
    Json cell = cell_of(row);
    if (!row.typed.empty()) {
      Row typed{row.number, row.cells};
      for (auto& [index, value] : typed.cells) value = row.value_at(index);
      Json value = cell_of(typed);
      row.typed.erase(column);
      if (value.is_structured() && value != cell) row.typed[column] = std::move(value);
    }
    auto at = std::ranges::lower_bound(row.cells, column, {}, &std::pair<size_t, Json>::first);
    if (at != row.cells.end() && at->first == column) {
      values_ -= std::min(values_, count_values(at->second));
      at = row.cells.erase(at);
    }
    if (cell.is_null() || (cell.is_string() && cell.get_ref<const std::string&>().empty()))
      continue;
    values_ += count_values(cell);
    filled_bytes_ += count_text_bytes(cell);
    MUSTER_TRY_STATUS(check_values());
    if (filled_bytes_ > kMaxResponseFileBytes)
      return bad_file("the values that the paths name exceed 1 GiB; split the file");
    row.cells.emplace(at, column, std::move(cell));
  }
  return {};
}

Status Table::add_object(size_t number, Json object) {
  if (!object.is_object()) {
    return bad_file(place(number) + R"(: a row must be a JSON object, such as {"text": "..."})");
  }
  std::map<size_t, Json> cells;
  for (auto& [name, value] : object.get_ref<Json::object_t&>()) {
    if (!column_by_name_.contains(name)) MUSTER_TRY_STATUS(add_column(name));
    const bool is_empty =
        value.is_null() || (value.is_string() && value.get_ref<const std::string&>().empty());
    if (!is_empty) cells.emplace(column_by_name_.at(name), std::move(value));
  }
  Row row{number, {}};
  row.cells.reserve(cells.size());
  for (auto& [column, value] : cells) row.cells.emplace_back(column, std::move(value));
  return add_row(std::move(row));
}

std::optional<size_t> Table::find_column(std::string_view name) const {
  if (const auto exact = column_by_name_.find(name); exact != column_by_name_.end()) {
    return exact->second;
  }
  const auto similar = std::ranges::find(columns_, column_key(name), column_key);
  if (similar == columns_.end()) return std::nullopt;
  return static_cast<size_t>(similar - columns_.begin());
}

std::string Table::place(size_t number) const { return unit_ + " " + std::to_string(number); }

std::string Table::place(const Row& row, size_t column) const {
  return place(row.number) + ", column " + quote(columns_[column]);
}

void Table::report(const RowCount& rows, std::string_view text,
                   std::vector<std::string>& to) const {
  if (rows.count == 0) return;
  std::string& note = to.emplace_back(place(rows.first));
  if (rows.count > 1) note.append(" and ").append(std::to_string(rows.count - 1)).append(" more");
  note.append(": ").append(text);
}

std::string column_key(std::string_view name) {
  std::string key = lower(strip(name));
  std::erase_if(key, [](unsigned char c) { return c < 0x80 && std::isalnum(c) == 0; });
  return key;
}

std::optional<size_t> number_in_name(std::string_view key) {
  constexpr size_t kMaxDigits = 4;
  key.remove_prefix(key.find_last_not_of("0123456789") + 1);
  if (key.empty() || key.size() > kMaxDigits) return std::nullopt;
  return std::stoul(std::string(key));
}

Result<Table> table_of_objects(std::vector<Json> objects) {
  Table table("row");
  for (size_t i = 0; i < objects.size(); ++i) {
    MUSTER_TRY_STATUS(table.add_object(i + 1, std::move(objects[i])));
  }
  return table;
}

Json unreadable_cell(std::string_view reason) {
  return Json::binary(std::vector<uint8_t>(reason.begin(), reason.end()));
}

Result<std::string> cell_text(const Json& cell) {
  if (cell.is_string()) return cell.get<std::string>();
  if (cell.is_null()) return std::string();
  if (cell.is_boolean()) return std::string(cell.get<bool>() ? "True" : "False");
  if (cell.is_number()) return cell.dump();
  if (cell.is_binary())
    return bad_file(std::string(cell.get_binary().begin(), cell.get_binary().end()));
  if (const auto type = get_string(cell, "unsupported_type"))
    return bad_file("a value of the type " + quote(*type) + " is not supported; convert it to str");
  return bad_file(std::string("expected one value, but found ") +
                  (cell.is_array() ? "a list" : "an object"));
}

Result<std::vector<std::string>> texts_of(const Json& list) {
  std::vector<std::string> texts;
  for (const Json& element : list) {
    MUSTER_TRY(std::string text, cell_text(element));
    texts.push_back(std::move(text));
  }
  return texts;
}

bool has_prose(const Table& table, size_t column) {
  return std::ranges::any_of(table.rows(), [&](const Row& row) {
    const auto text = cell_text(row.at(column));
    return !text ||
           std::ranges::any_of(*text, [](unsigned char c) { return c == ' ' || c >= 0x80; });
  });
}

bool is_blank(std::string_view text) {
  const bool starts_visibly = !text.empty() && text.front() > ' ' && text.front() < '\x7F';
  return !starts_visibly && strip(text).empty();
}

}  // namespace muster::eval::files
