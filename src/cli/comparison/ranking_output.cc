#include "cli/comparison/ranking_output.h"

#include <algorithm>
#include <array>
#include <cmath>
#include <cstdint>
#include <cstdio>
#include <map>
#include <optional>
#include <vector>

#include "base/byte_size.h"
#include "base/printable.h"
#include "cli/comparison/ranking_labels.h"
#include "cli/output/table.h"
#include "eval/text.h"
#include "results/comparison/model_distance.h"
#include "wire/results/document_count.h"
#include "wire/results/task_notes.h"

namespace muster::cli {
namespace {

using CostRow = results::Ranking::Row;
using CostTask = results::Ranking::Task;

std::string cost_number(double value) {
  std::array<char, 32> text{};
  std::snprintf(text.data(), text.size(), std::abs(value) < 1e5 ? "%.4f" : "%.3e", value);
  return text.data();
}

std::string signed_cost(double value) { return (value > 0 ? "+" : "") + cost_number(value); }

std::string share_text(std::optional<double> share) {
  if (!share) return "";
  std::array<char, 32> text{};
  std::snprintf(text.data(), text.size(), "%.1f%%", 100 * *share);
  return text.data();
}

std::string cost_title(const CostTask& task) {
  if (task.measures_divergence())
    return printable(task.name) + ": nats per token (lower is closer)";
  return printable(task.name + ": " + task.metric) +
         (task.lower_is_better ? " (lower is better)" : "");
}

size_t label_columns(const std::string& text) {
  return static_cast<size_t>(eval::length(printable(text)));
}

size_t widest_label(const std::vector<std::string>& labels) {
  size_t columns = 0;
  for (const std::string& label : labels) columns = std::max(columns, label_columns(label));
  return columns;
}

// The plots show a divergence in the place of the difference.
CostTask as_plotted(CostTask task) {
  if (!task.measures_divergence()) return task;
  for (CostRow& row : task.rows) {
    row.difference = row.divergence ? std::optional(row.divergence->mean) : std::nullopt;
    row.interval = row.divergence ? row.divergence->interval : std::nullopt;
  }
  return task;
}

std::string plotted_text(const CostTask& task, double value) {
  return task.measures_divergence() ? results::divergence_number(value) : signed_cost(value);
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

std::vector<TextColumn> divergence_columns(const CostTask& task) {
  std::vector<TextColumn> columns = {
      {"dtype"}, {"Size"}, {"KL"}, {"95% interval"}, {"Same top token"}};
  for (const CostRow& row : task.rows) {
    const auto& own = row.divergence;
    const char* gap = row.is_baseline ? "baseline" : "N/A";
    const std::array<std::string, 5> cells = {
        row.dtype, format_bytes(row.bytes), own ? results::divergence_text(*own) : gap,
        own && own->interval ? results::divergence_number(own->interval->low) + " to " +
                                   results::divergence_number(own->interval->high)
                             : "",
        own ? share_text(own->same_top_token) : ""};
    for (size_t i = 0; i < cells.size(); ++i) columns[i].cells.push_back(cells.at(i));
  }
  return columns;
}

std::vector<TextColumn> score_columns(const CostTask& task, bool with_sizes) {
  std::vector<TextColumn> columns = {{"dtype"},        {"Size"},    {"Score"},  {"Difference"},
                                     {"95% interval"}, {"Flipped"}, {"Changed"}};
  for (const CostRow& row : task.rows) {
    const char* gap = row.is_baseline ? "baseline" : "N/A";
    const std::array<std::string, 7> cells = {
        with_sizes ? row.dtype : "",
        with_sizes ? format_bytes(row.bytes) : "",
        cost_number(row.score.metric.value()),
        row.difference ? signed_cost(*row.difference) : gap,
        row.interval ? signed_cost(row.interval->low) + " to " + signed_cost(row.interval->high)
                     : "",
        share_text(row.flipped()),
        share_text(row.changed)};
    for (size_t i = 0; i < cells.size(); ++i) columns[i].cells.push_back(cells.at(i));
  }
  return columns;
}

std::string cost_table(const CostTask& task, bool with_sizes) {
  constexpr size_t kMaxTableWidth = 100, kMinLabelWidth = 24, kMinFileWidth = 40;
  std::vector<TextColumn> figures =
      task.measures_divergence() ? divergence_columns(task) : score_columns(task, with_sizes);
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

std::string cost_text_plot(const CostTask& task) {
  constexpr int kLastCell = 40;
  const std::vector<std::string> labels = plot_labels(task);
  const size_t label_width = widest_label(labels) + 2;
  const DifferenceAxis axis(task);
  std::string lines;
  for (size_t i = 0; i < task.rows.size(); ++i) {
    const CostRow& row = task.rows[i];
    if (!row.difference) continue;
    const int zero = axis.place(0, kLastCell), point = axis.place(*row.difference, kLastCell);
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
  const std::string low = plotted_text(task, axis.low), high = plotted_text(task, axis.high);
  return std::string(task.measures_divergence() ? "\nKL divergence" : "\nDifference") +
         " from the baseline (│)\n" + lines + std::string(label_width, ' ') + low +
         std::string(kLastCell + 1 - low.size() - high.size(), ' ') + high + "\n";
}

// A note that several runs share is given once.
std::string cost_notes(const results::Ranking& ranking, const CostTask& task) {
  const std::vector<std::string> labels = run_labels(task);
  std::map<std::string, std::vector<std::string>> labels_by_note;
  for (size_t i = 0; i < labels.size(); ++i)
    labels_by_note[wire::actionable_note(task.rows[i].score.task)].push_back(labels[i]);
  labels_by_note.erase("");
  std::string lines;
  for (const std::string& note : ranking.notes_on(task)) lines += note + '\n';
  for (const auto& [note, runs] : labels_by_note) {
    std::string names;
    for (const std::string& run : runs) names.append(names.empty() ? "" : ", ").append(run);
    lines += (runs.size() == labels.size() ? "All runs" : names) + ": " + printable(note, 1000);
    lines += '\n';
  }
  return lines.empty() ? "" : "\n" + lines;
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
    const bool is_kl = task.measures_divergence();
    text(left_ + kScoreEnd, is_kl ? "Same top" : "Score", "dim end");
    text(left_ + kAxisStart,
         std::string(is_kl ? "KL divergence" : "Difference") + ", with its 95% interval", "dim");
    const double most_flipped =
        std::ranges::max(task.rows, {}, &CostRow::flipped).flipped().value_or(-1);
    if (most_flipped >= 0) text(left_ + kFlippedStart, "Flipped answers", "dim");
    const uint64_t largest = std::ranges::max(task.rows, {}, &CostRow::bytes).bytes;
    const DifferenceAxis axis(task);
    const std::vector<std::string> labels = plot_labels(task);
    for (size_t i = 0; i < task.rows.size(); ++i) {
      const CostRow& row = task.rows[i];
      y_ += kLine;
      text(kMargin, labels[i]);
      bar(left_, static_cast<double>(row.bytes), static_cast<double>(largest),
          format_bytes(row.bytes));
      if (row.divergence)
        text(left_ + kScoreEnd, share_text(row.divergence->same_top_token), "end");
      if (!is_kl) text(left_ + kScoreEnd, cost_number(row.score.metric.value()), "end");
      difference(row, axis, row.is_baseline ? "baseline" : "N/A");
      if (row.counts)
        bar(left_ + kFlippedStart, *row.flipped(), most_flipped, share_text(row.flipped()));
    }
    y_ += kLine / 2;
    box(left_ + kAxisStart, kAxisLength, 1, "axis");
    y_ += kLine / 2;
    text(left_ + kAxisStart, plotted_text(task, axis.low), "dim");
    text(left_ + kAxisStart + kAxisLength, plotted_text(task, axis.high), "dim end");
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
    text(left_ + kDifferenceEnd,
         row.divergence ? results::divergence_text(*row.divergence) : signed_cost(*row.difference),
         "end");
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
    const pb::TaskResult& own = task.baseline().score.task;
    const bool is_kl = task.measures_divergence();
    text += (text.empty() ? "" : "\n") + cost_title(task) + ", " +
            std::to_string(wire::document_count(own)) +
            (is_kl ? " texts with " + std::to_string(own.listed_tokens()) + " tokens" : " items") +
            (is_one_file ? ", " + printable(task.rows.front().model) : "") + "\n" +
            cost_table(task, (ranking.is_quantized || is_kl) && !is_one_file) +
            cost_text_plot(as_plotted(task)) + cost_notes(ranking, task);
  }
  return text;
}

std::string ranking_svg(const results::Ranking& ranking) {
  size_t label_width = 0;
  for (const CostTask& task : ranking.tasks)
    label_width = std::max(label_width, widest_label(plot_labels(task)));
  CostDrawing drawing(label_width);
  for (const CostTask& task : ranking.tasks) drawing.add_task(as_plotted(task));
  for (const std::string& warning : ranking.warnings) drawing.add_paragraph("Warning: " + warning);
  return drawing.svg();
}

}  // namespace muster::cli
