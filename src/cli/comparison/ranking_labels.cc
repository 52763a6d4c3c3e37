#include "cli/comparison/ranking_labels.h"

#include <algorithm>
#include <numeric>
#include <set>

#include "base/printable.h"
#include "cli/output/terminal.h"
#include "eval/text.h"
#include "wire/job_options.h"

namespace muster::cli {
namespace {

constexpr size_t kMaxSettingBytes = 1 << 14;
constexpr size_t kMinModelColumns = 24;  // Long names of settings would otherwise leave it none.

bool fits_columns(const std::string& text, size_t columns) {
  return cut_to_columns(text, columns) == text;
}

std::string setting_cell(const Json& value) {
  if (value.is_null()) return "(default)";
  if (!value.is_object())
    return printable(eval::replace_all(wire::plain_text(value), "\n", "\\n"), kMaxSettingBytes);
  std::string pairs;
  for (const auto& entry : value.items()) {
    if (entry.value().is_null()) continue;
    pairs.append(pairs.empty() ? "" : ",").append(printable(entry.key()));
    pairs.append("=").append(setting_cell(entry.value()));
  }
  return pairs.empty() ? setting_cell(nullptr) : pairs;
}

// The bytes with which all of these begin, up to the start of a word that is near their difference.
size_t shared_beginning(const std::set<std::string>& texts) {
  constexpr size_t kMaxContextBytes = 12;
  if (texts.size() < 2) return 0;
  const std::string &first = *texts.begin(), &last = *texts.rbegin();
  auto shared = static_cast<size_t>(std::ranges::mismatch(first, last).in1 - first.begin());
  const size_t limit = shared - std::min(shared, kMaxContextBytes);
  while (shared > limit && first[shared - 1] != ' ' && first[shared - 1] != '/') --shared;
  while (shared > 0 && (static_cast<unsigned char>(last[shared]) & 0xC0) == 0x80) --shared;
  return shared;
}

void shorten_cells(std::vector<std::string>& cells, size_t width) {
  std::set<std::string> long_ones;
  for (const std::string& cell : cells) {
    if (!fits_columns(cell, width)) long_ones.insert(cell);
  }
  const size_t shared = shared_beginning(long_ones);
  for (std::string& cell : cells) {
    if (!long_ones.contains(cell)) continue;
    const std::string rest = cell.substr(shared), lead = shared > 0 ? "…" : "";
    const size_t room = width - (shared > 0 ? 1 : 0);
    cell = lead + (fits_columns(rest, room) ? rest : cut_to_columns(rest, room - 1) + "…");
  }
}

}  // namespace

size_t TextColumn::width() const {
  constexpr int64_t kMinColumnWidth = 3;
  int64_t columns = std::max<int64_t>(kMinColumnWidth, eval::length(header));
  for (const std::string& cell : cells) columns = std::max<int64_t>(columns, eval::length(cell));
  return static_cast<size_t>(columns);
}

std::vector<std::string> run_labels(const results::Ranking::Task& task) {
  constexpr size_t kMaxNameColumns = 14, kShownIdDigits = 8;
  std::vector<std::string> labels;
  for (const results::Ranking::Row& row : task.rows) {
    const bool has_name = !row.name.empty() && fits_columns(row.name, kMaxNameColumns);
    labels.push_back(printable(has_name ? row.name : row.job.substr(0, kShownIdDigits)));
  }
  return labels;
}

std::vector<TextColumn> label_columns_of(const results::Ranking::Task& task, size_t room) {
  std::vector<TextColumn> columns = {{"Model"}};
  for (const results::Ranking::Row& row : task.rows)
    columns.front().cells.push_back(printable(row.model, kMaxSettingBytes));
  const std::vector<std::string>& models = columns.front().cells;
  if (std::ranges::count(models, models.front()) == std::ssize(models)) columns.clear();
  for (const auto& setting : task.rows.front().variant.items()) {
    columns.push_back({printable(setting.key())});
    for (const results::Ranking::Row& row : task.rows)
      columns.back().cells.push_back(setting_cell(row.variant.at(setting.key())));
  }
  // The narrowest column is served first, and leaves what it does not need to the others.
  std::vector<size_t> order(columns.size());
  std::iota(order.begin(), order.end(), 0);
  std::ranges::stable_sort(order, {}, [&](size_t index) { return columns[index].width(); });
  for (size_t done = 0; done < order.size(); ++done) {
    TextColumn& column = columns[order[done]];
    const size_t share =
        std::max(room / (order.size() - done), column.header == "Model" ? kMinModelColumns : 0);
    shorten_cells(column.cells, std::max(share, TextColumn{column.header}.width() + 1) - 1);
    room -= std::min(room, column.width() + 1);
  }
  return columns;
}

std::vector<std::string> plot_labels(const results::Ranking::Task& task) {
  constexpr size_t kMaxPlotLabelColumns = 56;
  const std::vector<TextColumn> columns = label_columns_of(task, kMaxPlotLabelColumns);
  if (columns.empty()) return run_labels(task);
  std::vector<std::string> labels = columns.front().cells;
  for (size_t column = 1; column < columns.size(); ++column) {
    for (size_t row = 0; row < labels.size(); ++row)
      labels[row] += ", " + columns[column].cells[row];
  }
  return labels;
}

}  // namespace muster::cli
