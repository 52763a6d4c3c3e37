#include "cli/output/quantization_report.h"

#include <algorithm>
#include <array>
#include <cmath>
#include <cstdint>
#include <cstdio>
#include <vector>

#include "base/byte_size.h"
#include "base/printable.h"
#include "cli/output/table.h"
#include "eval/text.h"

namespace muster::cli {
namespace {

using CostRow = results::QuantizationCost::Row;
using CostTask = results::QuantizationCost::Task;

std::string cost_number(double value) {
  std::array<char, 32> text{};
  std::snprintf(text.data(), text.size(), std::abs(value) < 1e5 ? "%.4f" : "%.3e", value);
  return text.data();
}

std::string signed_cost(double value) { return (value > 0 ? "+" : "") + cost_number(value); }

std::string flipped_text(const CostRow& row) {
  if (!row.counts) return "";
  std::array<char, 32> text{};
  std::snprintf(text.data(), text.size(), "%.1f%%", 100 * *row.flipped());
  return text.data();
}

std::string cost_title(const CostTask& task) {
  return printable(task.name + ": " + task.metric) +
         (task.lower_is_better ? " (lower is better)" : "");
}

size_t label_columns(const std::string& text) {
  return static_cast<size_t>(eval::length(printable(text)));
}

size_t longest_model_label(const results::QuantizationCost& cost) {
  size_t columns = 0;
  for (const CostTask& task : cost.tasks) {
    for (const CostRow& row : task.rows) columns = std::max(columns, label_columns(row.model));
  }
  return columns;
}

// The range of a task's differences and intervals. It includes 0.
struct DifferenceAxis {
  double low = 0, high = 0;

  explicit DifferenceAxis(const CostTask& task) {
    for (const CostRow& row : task.rows) {
      const eval::Interval interval = row.interval.value_or(eval::Interval{});
      low = std::min({low, interval.low, row.difference.value_or(0)});
      high = std::max({high, interval.high, row.difference.value_or(0)});
    }
  }
  // From 0 to `length`.
  [[nodiscard]] int place(double value, int length) const {
    return static_cast<int>(
        std::lround(length * (low < high ? (value - low) / (high - low) : 0.5)));
  }
};

std::string cost_table(const results::QuantizationCost& cost) {
  std::vector<Table::Column> columns = {{"Task"}, {"Model"}, {"dtype"}};
  for (const char* name : {"Size", "Score", "Difference", "95% interval", "Flipped"})
    columns.push_back({name, Table::Align::kRight});
  Table table(columns);
  for (const CostTask& task : cost.tasks) {
    for (const CostRow& row : task.rows) {
      const bool is_baseline = &row == &task.rows.front();
      const char* gap = is_baseline ? "baseline" : "N/A";
      table.add_row({is_baseline ? task.name : "", row.model, row.dtype, format_bytes(row.bytes),
                     cost_number(row.score), row.difference ? signed_cost(*row.difference) : gap,
                     row.interval
                         ? signed_cost(row.interval->low) + " to " + signed_cost(row.interval->high)
                         : "",
                     flipped_text(row)});
    }
  }
  return table.text();
}

std::string cost_text_plot(const CostTask& task, size_t label_width) {
  constexpr int kLastCell = 40;
  const DifferenceAxis axis(task);
  std::string lines;
  for (const CostRow& row : task.rows) {
    if (!row.difference) continue;
    const int zero = axis.place(0, kLastCell), point = axis.place(*row.difference, kLastCell);
    const int from = row.interval ? axis.place(row.interval->low, kLastCell) : point;
    const int to = row.interval ? axis.place(row.interval->high, kLastCell) : point;
    const bool covers_zero = row.interval && row.interval->low <= 0 && row.interval->high >= 0;
    lines += printable(row.model) + std::string(label_width - label_columns(row.model), ' ');
    for (int cell = 0; cell <= std::max({zero, point, to}); ++cell) {
      const char* mark = cell >= from && cell <= to ? "─" : " ";
      if (cell == zero) mark = covers_zero ? "┼" : "│";
      lines += cell == point ? "●" : mark;
    }
    lines += '\n';
  }
  if (lines.empty()) return "";
  const std::string low = signed_cost(axis.low), high = signed_cost(axis.high);
  return "\n" + cost_title(task) + ", difference from the baseline (│)\n" + lines +
         std::string(label_width, ' ') + low +
         std::string(kLastCell + 1 - low.size() - high.size(), ' ') + high + "\n";
}

// Draws a forest plot from top to bottom. All lengths are in pixels.
class CostDrawing {
 public:
  explicit CostDrawing(size_t label_width)
      : left_(2 * kMargin + kCharacter * static_cast<int>(label_width)) {}

  void add_task(const CostTask& task) {
    y_ += kLine;
    text(kMargin, cost_title(task), "title");
    y_ += kLine;
    text(left_, "File size", "dim");
    text(left_ + kScoreEnd, "Score", "dim end");
    text(left_ + kAxisStart, "Difference, with its 95% interval", "dim");
    const double most_flipped =
        std::ranges::max(task.rows, {}, &CostRow::flipped).flipped().value_or(-1);
    if (most_flipped >= 0) text(left_ + kFlippedStart, "Flipped answers", "dim");
    const uint64_t largest = std::ranges::max(task.rows, {}, &CostRow::bytes).bytes;
    const DifferenceAxis axis(task);
    for (const CostRow& row : task.rows) {
      y_ += kLine;
      text(kMargin, row.model);
      bar(left_, static_cast<double>(row.bytes), static_cast<double>(largest),
          format_bytes(row.bytes));
      text(left_ + kScoreEnd, cost_number(row.score), "end");
      difference(row, axis, &row == &task.rows.front() ? "baseline" : "N/A");
      if (row.counts) bar(left_ + kFlippedStart, *row.flipped(), most_flipped, flipped_text(row));
    }
    y_ += kLine / 2;
    box(left_ + kAxisStart, kAxisLength, 1, "axis");
    y_ += kLine / 2;
    text(left_ + kAxisStart, signed_cost(axis.low), "dim");
    text(left_ + kAxisStart + kAxisLength, signed_cost(axis.high), "dim end");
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
           "<title>What quantization costs</title>\n"
           "<style>.title{font-weight:bold} .dim{fill:#59636e} .end{text-anchor:end} "
           ".bar{fill:#c5ced8} .axis{fill:#818b98} .data{fill:#0b62c4}</style>\n"
           "<rect width='100%' height='100%' fill='white'/>\n" +
           body_ + "</svg>\n";
  }

 private:
  static constexpr int kMargin = 16, kCharacter = 8, kLine = 26, kBarLength = 80, kAxisLength = 260;
  // Counted from `left_`.
  static constexpr int kScoreEnd = 235, kAxisStart = 265, kDifferenceEnd = 620, kFlippedStart = 650,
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

  void difference(const CostRow& row, const DifferenceAxis& axis, const char* gap) {
    const auto x = [&](double value) {
      return left_ + kAxisStart + axis.place(value, kAxisLength);
    };
    box(x(0), 1, kLine, "axis");
    if (!row.difference) return text(left_ + kDifferenceEnd, gap, "dim end");
    if (row.interval)
      box(x(row.interval->low), x(row.interval->high) - x(row.interval->low), 2, "data");
    body_ +=
        "<circle class='data' r='4'" + number("cx", x(*row.difference)) + number("cy", y_) + "/>\n";
    text(left_ + kDifferenceEnd, signed_cost(*row.difference), "end");
  }

  const int left_;  // Where the names of the models end.
  int y_ = 0;       // The middle of the current line.
  std::string body_;
};

}  // namespace

std::string quantization_text(const results::QuantizationCost& cost) {
  if (cost.tasks.empty()) return "";
  std::string text = "\n" + cost_table(cost);
  const size_t label_width = longest_model_label(cost) + 2;
  for (const CostTask& task : cost.tasks) text += cost_text_plot(task, label_width);
  return text;
}

std::string quantization_svg(const results::QuantizationCost& cost) {
  CostDrawing drawing(longest_model_label(cost));
  for (const CostTask& task : cost.tasks) drawing.add_task(task);
  for (const std::string& warning : cost.warnings) drawing.add_paragraph("Warning: " + warning);
  return drawing.svg();
}

}  // namespace muster::cli
