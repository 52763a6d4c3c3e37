#include "io/database/schema/table_rows.h"

#include <algorithm>
#include <deque>
#include <string_view>
#include <vector>

#include "base/digest.h"

namespace muster::io {
namespace {

constexpr size_t kMostColumns = 100;
constexpr size_t kMostAtOnce = 200;         // Rows in memory.
constexpr size_t kMaxLargeRowsAtOnce = 16;  // With a column `data`, which may have several MiB.

Json value_of(const soci::row& row, size_t column) {
  if (row.get_indicator(column) == soci::i_null) return nullptr;
  switch (row.get_properties(column).get_data_type()) {
    case soci::dt_integer:
      return row.get<int>(column);
    case soci::dt_long_long:
    case soci::dt_unsigned_long_long:
      return row.get<long long>(column);
    case soci::dt_double:
      return row.get<double>(column);
    default:
      return row.get<std::string>(column);
  }
}

Json json_of(const soci::row& row) {
  Json json = Json::object();
  for (size_t i = 0; i < row.size(); ++i) json[row.get_properties(i).get_name()] = value_of(row, i);
  return json;
}

bool is_name(const std::string& text) {
  return !text.empty() && text.size() <= 40 &&
         text.find_first_not_of("abcdefghijklmnopqrstuvwxyz_") == std::string::npos;
}

void add_to_list(const std::string& entry, std::string& list) {
  list.append(list.empty() ? "" : ", ").append(entry);
}

// What a statement is given, for as long as it needs it.
class Values {
 public:
  Values(soci::session& sql, const std::vector<TableColumn>& columns)
      : sql_(sql), columns_(columns) {}

  // Stands for the values in the statement.
  [[nodiscard]] const std::string& list() const { return list_; }
  // False: the column cannot have such a value.
  [[nodiscard]] bool add(soci::details::prepare_temp_type& query, const std::string& name,
                         const Json& value) {
    const auto column = std::ranges::find(columns_, name, &TableColumn::name);
    if (column != columns_.end() && column->is_binary) {
      if (!value.is_string()) return false;
      const auto bytes = from_hex(value.get_ref<const std::string&>());
      if (bytes) add_to_list(binary_literal(sql_, *bytes), list_);
      return bytes.has_value();
    }
    add_to_list(":" + name, list_);
    if (value.is_string()) {
      query, soci::use(texts_.emplace_back(value.get<std::string>()));
    } else if (value.is_number_integer()) {
      query, soci::use(numbers_.emplace_back(value.get<long long>()));
    } else if (value.is_number_float()) {
      query, soci::use(doubles_.emplace_back(value.get<double>()));
    } else if (value.is_null()) {
      query, soci::use(doubles_.emplace_back(0), null_);
    } else {
      return false;
    }
    return true;
  }

 private:
  soci::session& sql_;
  const std::vector<TableColumn>& columns_;
  std::string list_;
  std::deque<std::string> texts_;
  std::deque<long long> numbers_;
  std::deque<double> doubles_;
  soci::indicator null_ = soci::i_null;
};

// "job, run" as a table's key is written.
std::vector<std::string> columns_of(std::string_view key) {
  std::vector<std::string> columns(1);
  for (const char letter : key) {
    if (letter == ',') columns.emplace_back();
    if (letter != ',' && letter != ' ') columns.back() += letter;
  }
  return columns;
}

}  // namespace

// Each page begins behind the last row before it, which an index finds: to count off what is before
// it takes hours where there are millions.
Status visit_rows(soci::session& sql, const Table& table,
                  const std::function<Status(const Json&)>& take) {
  const std::vector<TableColumn> columns = table_columns(sql, table.name);
  const std::vector<std::string> key = columns_of(table.key);
  std::string selected, order;
  size_t at_once = kMostAtOnce;
  for (const auto& [name, is_binary] : columns) {
    add_to_list(is_binary ? hex_column(sql, name) + " AS " + name : name, selected);
    if (name == "data") at_once = kMaxLargeRowsAtOnce;
  }
  for (const std::string& column : key) add_to_list("t." + column, order);
  Json last;
  while (true) {
    Values values(sql, columns);
    auto query = (sql.prepare << "SELECT " << selected << " FROM " << table.name << " AS t");
    for (size_t i = 0; !last.is_null() && i < key.size(); ++i) {
      if (!values.add(query, key[i], last[key[i]]))
        return fail(Code::kDataLoss, "a row has an invalid key");
    }
    if (!last.is_null()) query << " WHERE (" << order << ") > (" << values.list() << ")";
    query << " ORDER BY " << order << " LIMIT " << at_once;
    const soci::rowset<soci::row> rows = query;
    size_t count = 0;
    for (const soci::row& row : rows) {
      ++count;
      last = json_of(row);
      MUSTER_TRY_STATUS(take(last));
    }
    if (count < at_once) return {};
  }
}

Status RowInserter::insert(const std::string& table, const Json& row) {
  const auto no_row = [&] { return fail(Code::kDataLoss, "invalid row for table " + table); };
  if (!row.is_object() || row.empty() || row.size() > kMostColumns) return no_row();
  if (!columns_.contains(table)) columns_[table] = table_columns(sql_, table);
  Values values(sql_, columns_[table]);
  auto query = (sql_.prepare << "INSERT INTO " << table);
  std::string names;
  for (const auto& [column, value] : row.items()) {
    if (!is_name(column) || !values.add(query, column, value)) return no_row();
    add_to_list(column, names);
  }
  query << " (" << names << ") VALUES (" << values.list() << ")";
  soci::statement statement(query);
  statement.execute(true);
  return {};
}

}  // namespace muster::io
