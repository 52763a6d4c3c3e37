#include "cli/comparison/ranking_output.h"

#include <algorithm>
#include <cmath>
#include <cstdint>
#include <optional>
#include <vector>

#include "base/byte_size.h"
#include "base/printable.h"
#include "cli/comparison/ranking_labels.h"
#include "cli/output/table.h"
#include "eval/text.h"
#include "results/ranking/ranking_columns.h"

namespace muster::cli {
namespace {

using CostRow = results::Ranking::Row;
using CostTask = results::Ranking::Task;

using results::RankingColumn;
using results::RankingColumns;
using CostRole = RankingColumn::Role;

std::string cost_title(const CostTask& task, const RankingColumns& figures) {
  return printable(task.name) + ": " + figures.measure;
}

// What stands in the place of a distance that a row lacks.
const char* cost_gap(const CostRow& row) { return row.is_baseline ? "baseline" : "N/A"; }

size_t label_columns(const std::string& text) {
  return static_cast<size_t>(eval::length(printable(text)));
}

size_t widest_label(const std::vector<std::string>& labels) {
  size_t columns = 0;
  for (const std::string& label : labels) columns = std::max(columns, label_columns(label));
  return columns;
}

// The range of a column's values and intervals. It includes 0.
struct DifferenceAxis {
  double low = 0, high = 0;

  explicit DifferenceAxis(const RankingColumn& column) {
    for (const RankingColumn::Cell& cell : column.cells) {
      const eval::Interval interval = cell.interval.value_or(eval::Interval{});
      low = std::min({low, interval.low, cell.value.value_or(0)});
      high = std::max({high, interval.high, cell.value.value_or(0)});
    }
  }
  // From 0 to `length`.
  [[nodiscard]] int place(double value, int length) const {
    return static_cast<int>(
        std::lround(length * (low < high ? (value - low) / (high - low) : 0.5)));
  }
};

std::vector<TextColumn> figure_columns(const CostTask& task, const RankingColumns& described,
                                       bool with_sizes) {
  std::vector<TextColumn> columns = {{"dtype"}, {"Size"}};
  for (const CostRow& row : task.rows) {
    columns[0].cells.push_back(with_sizes ? row.dtype : "");
    columns[1].cells.push_back(with_sizes ? format_bytes(row.bytes) : "");
  }
  for (const RankingColumn& column : described.columns) {
    const bool is_distance = column.role == CostRole::kDistance;
    TextColumn values{column.title}, intervals{"95% interval"};
    for (size_t i = 0; i < task.rows.size(); ++i) {
      const RankingColumn::Cell& cell = column.cells[i];
      values.cells.push_back(is_distance && !cell.value ? cost_gap(task.rows[i])
                                                        : column.text(cell));
      intervals.cells.push_back(column.interval_text(cell));
    }
    columns.push_back(std::move(values));
    if (is_distance) columns.push_back(std::move(intervals));
  }
  return columns;
}

std::string cost_table(const CostTask& task, const RankingColumns& described, bool with_sizes) {
  constexpr size_t kMaxTableWidth = 100, kMinLabelWidth = 24, kMinFileWidth = 40;
  std::vector<TextColumn> figures = figure_columns(task, described, with_sizes);
  std::erase_if(figures, [](const TextColumn& column) { return widest_label(column.cells) == 0; });
  const TextColumn runs{"Run", run_labels(task)};
  size_t used = 2 + runs.width();  // Each column also has a border.
  for (const TextColumn& column : figures) used += column.width() + 1;
  const size_t room = std::max(kMaxTableWidth - std::min(used, kMaxTableWidth),
                               with_sizes ? kMinFileWidth : kMinLabelWidth);
  std::vector<TextColumn> columns = label_columns_of(task, room);
  columns.insert(columns.begin(), runs);
  std::vector<Table::Column> header;
  for (const TextColumn& column : columns) header.push_back({column.header});
  for (TextColumn& column : figures) {
    header.push_back({column.header, Table::Align::kRight});
    columns.push_back(std::move(column));
  }
  Table table(header);
  for (size_t row = 0; row < task.rows.size(); ++row) {
    std::vector<std::string> cells;
    for (const TextColumn& column : columns) cells.push_back(column.cells[row]);
    table.add_row(std::move(cells));
  }
  return table.text();
}

std::string cost_text_plot(const CostTask& task, const RankingColumn& distance) {
  constexpr int kLastCell = 40;
  const std::vector<std::string> labels = plot_labels(task);
  const size_t label_width = widest_label(labels) + 2;
  const DifferenceAxis axis(distance);
  std::string lines;
  for (size_t i = 0; i < task.rows.size(); ++i) {
    const RankingColumn::Cell& row = distance.cells[i];
    if (!row.value) continue;
    const int zero = axis.place(0, kLastCell), point = axis.place(*row.value, kLastCell);
    const int from = row.interval ? axis.place(row.interval->low, kLastCell) : point;
    const int to = row.interval ? axis.place(row.interval->high, kLastCell) : point;
    const bool covers_zero = row.interval && row.interval->low <= 0 && row.interval->high >= 0;
    lines += labels[i] + std::string(label_width - label_columns(labels[i]), ' ');
    for (int cell = 0; cell <= std::max({zero, point, to}); ++cell) {
      const char* mark = cell >= from && cell <= to ? "─" : " ";
      if (cell == zero) mark = covers_zero ? "┼" : "│";
      lines += cell == point ? "●" : mark;
    }
    lines += '\n';
  }
  if (lines.empty()) return "";
  const std::string low = distance.number(axis.low), high = distance.number(axis.high);
  return "\n" + distance.long_title + " from the baseline (│)\n" + lines +
         std::string(label_width, ' ') + low +
         std::string(kLastCell + 1 - low.size() - high.size(), ' ') + high + "\n";
}

std::string cost_paragraph(const std::vector<std::string>& notes) {
  std::string lines;
  for (const std::string& note : notes) lines += note + '\n';
  return lines.empty() ? "" : "\n" + lines;
}

// Draws a forest plot from top to bottom. All lengths are in pixels.
class CostDrawing {
 public:
  explicit CostDrawing(size_t label_width)
      : left_(2 * kMargin + kCharacter * static_cast<int>(label_width)) {}

  // The first detail gets bars, if it is a share.
  void add_task(const CostTask& task, const RankingColumns& figures) {
    const RankingColumn &level = figures.of_role(CostRole::kLevel),
                        &distance = figures.of_role(CostRole::kDistance);
    const auto detail = std::ranges::find(figures.columns, CostRole::kDetail, &RankingColumn::role);
    const bool has_bars =
        detail != figures.columns.end() && detail->format == RankingColumn::Format::kShare;
    y_ += kLine;
    text(kMargin, cost_title(task, figures), "title");
    y_ += kLine;
    text(left_, "File size", "dim");
    text(left_ + kScoreEnd, level.long_title, "dim end");
    text(left_ + kAxisStart, distance.long_title + ", with its 95% interval", "dim");
    if (has_bars) text(left_ + kDetailStart, detail->long_title, "dim");
    const uint64_t largest = std::ranges::max(task.rows, {}, &CostRow::bytes).bytes;
    const DifferenceAxis axis(distance);
    const std::vector<std::string> labels = plot_labels(task);
    for (size_t i = 0; i < task.rows.size(); ++i) {
      const CostRow& row = task.rows[i];
      y_ += kLine;
      text(kMargin, labels[i]);
      bar(left_, static_cast<double>(row.bytes), static_cast<double>(largest),
          format_bytes(row.bytes));
      if (level.cells[i].value) text(left_ + kScoreEnd, level.text(level.cells[i]), "end");
      difference(distance, i, axis, cost_gap(row));
      if (has_bars && detail->cells[i].value) {
        bar(left_ + kDetailStart, *detail->cells[i].value, DifferenceAxis(*detail).high,
            detail->text(detail->cells[i]));
      }
    }
    y_ += kLine / 2;
    box(left_ + kAxisStart, kAxisLength, 1, "axis");
    y_ += kLine / 2;
    text(left_ + kAxisStart, distance.number(axis.low), "dim");
    text(left_ + kAxisStart + kAxisLength, distance.number(axis.high), "dim end");
    y_ += kLine / 2;
  }

  void add_paragraph(std::string words) {
    const auto columns = static_cast<size_t>((left_ + kRightEdge - 2 * kMargin) / kCharacter);
    while (!words.empty()) {
      const size_t end = words.size() > columns ? words.rfind(' ', columns) : std::string::npos;
      y_ += kLine;
      text(kMargin, words.substr(0, end));
      words.erase(0, end == std::string::npos ? end : end + 1);
    }
  }

  [[nodiscard]] std::string svg() const {
    const int width = left_ + kRightEdge, height = y_ + kMargin;
    return "<svg xmlns='http://www.w3.org/2000/svg'" + number("width", width) +
           number("height", height) + " viewBox='0 0 " + std::to_string(width) + " " +
           std::to_string(height) +
           "' font-family='sans-serif' font-size='13' fill='#1f2328'>\n"
           "<title>Differences from the baseline</title>\n"
           "<style>.title{font-weight:bold} .dim{fill:#59636e} .end{text-anchor:end} "
           ".bar{fill:#c5ced8} .axis{fill:#818b98} .data{fill:#0b62c4}</style>\n"
           "<rect width='100%' height='100%' fill='white'/>\n" +
           body_ + "</svg>\n";
  }

 private:
  static constexpr int kMargin = 16, kCharacter = 8, kLine = 26, kBarLength = 80, kAxisLength = 260;
  // Counted from `left_`.
  static constexpr int kScoreEnd = 235, kAxisStart = 265, kDifferenceEnd = 620, kDetailStart = 650,
                       kRightEdge = 800;

  static std::string number(const std::string& name, int value) {
    return " " + name + "='" + std::to_string(value) + "'";
  }

  void text(int x, const std::string& words, const std::string& style = "") {
    std::string safe = eval::replace_all(printable(words), "&", "&amp;");
    safe = eval::replace_all(eval::replace_all(safe, "<", "&lt;"), ">", "&gt;");
    body_ += "<text class='" + style + "'" + number("x", x) + number("y", y_ + 4) + ">" + safe +
             "</text>\n";
  }

  void box(int x, int width, int height, const std::string& style) {
    body_ += "<rect class='" + style + "'" + number("x", x) + number("y", y_ - height / 2) +
             number("width", width) + number("height", height) + "/>\n";
  }

  void bar(int x, double value, double largest, const std::string& label) {
    const int length = largest > 0 ? static_cast<int>(kBarLength * value / largest) : 0;
    box(x, length, 12, "bar");
    text(x + length + 6, label);
  }

  void difference(const RankingColumn& column, size_t index, const DifferenceAxis& axis,
                  const char* gap) {
    const RankingColumn::Cell& row = column.cells[index];
    const auto x = [&](double value) {
      return left_ + kAxisStart + axis.place(value, kAxisLength);
    };
    box(x(0), 1, kLine, "axis");
    if (!row.value) return text(left_ + kDifferenceEnd, gap, "dim end");
    if (row.interval)
      box(x(row.interval->low), x(row.interval->high) - x(row.interval->low), 2, "data");
    body_ += "<circle class='data' r='4'" + number("cx", x(*row.value)) + number("cy", y_) + "/>\n";
    text(left_ + kDifferenceEnd, column.text(row), "end");
  }

  const int left_;  // Where the names of the models end.
  int y_ = 0;       // The middle of the current line.
  std::string body_;
};

}  // namespace

std::string ranking_text(const results::Ranking& ranking) {
  std::string text;
  for (const CostTask& task : ranking.tasks) {
    const bool is_one_file = std::ranges::all_of(
        task.rows, [&](const CostRow& row) { return row.model == task.rows.front().model; });
    const RankingColumns figures = results::ranking_columns(ranking, task);
    text += (text.empty() ? "" : "\n") + cost_title(task, figures) + ", " + figures.extent +
            (is_one_file ? ", " + printable(task.rows.front().model) : "") + "\n" +
            cost_table(task, figures, figures.has_sizes && !is_one_file) +
            cost_text_plot(task, figures.of_role(CostRole::kDistance)) +
            cost_paragraph(ranking.notes_on(task));
  }
  return text + cost_paragraph(ranking.run_notes);
}

void add_ranking(const results::Ranking& ranking, ScreenText& screen) {
  for (const CostTask& task : ranking.tasks) {
    if (&task != ranking.tasks.data()) screen.add_paragraph("");
    const RankingColumns figures = results::ranking_columns(ranking, task);
    screen.add_paragraph(cost_title(task, figures) + ", " + figures.extent, Ink::kBold);
    ScreenText::Rows rows{{{}}};
    for (const std::string& label : plot_labels(task)) rows.push_back({{label}});
    for (const TextColumn& column : figure_columns(task, figures, figures.has_sizes)) {
      if (widest_label(column.cells) == 0) continue;
      rows.front().push_back({column.header});
      for (size_t i = 0; i < column.cells.size(); ++i)
        rows[i + 1].push_back({printable(column.cells[i])});
    }
    screen.add_columns(std::move(rows));
    for (const std::string& note : ranking.notes_on(task)) screen.add_paragraph(note, Ink::kDim);
  }
}

std::string ranking_svg(const results::Ranking& ranking) {
  size_t label_width = 0;
  for (const CostTask& task : ranking.tasks)
    label_width = std::max(label_width, widest_label(plot_labels(task)));
  CostDrawing drawing(label_width);
  for (const CostTask& task : ranking.tasks)
    drawing.add_task(task, results::ranking_columns(ranking, task));
  for (const std::string& warning : ranking.warnings) drawing.add_paragraph("Warning: " + warning);
  for (const std::string& note : ranking.run_notes) drawing.add_paragraph(note);
  return drawing.svg();
}

}  // namespace muster::cli
