#include "cli/summary/summary_text.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <cmath>
#include <functional>
#include <utility>

#include "base/printable.h"
#include "cli/comparison/comparison_text.h"
#include "cli/output/terminal.h"
#include "eval/text.h"
#include "results/column_scores.h"
#include "results/comparison/comparison_words.h"
#include "results/score_interval.h"
#include "results/summary/summary_notes.h"
#include "results/summary/summary_words.h"
#include "wire/results/document_count.h"
#include "wire/results/grades.h"
#include "wire/results/group_scores.h"
#include "wire/results/metric_traits.h"
#include "wire/results/partial_result.h"

namespace muster::cli {
namespace {

using results::ExperimentSummary;
using results::metric_in_words;
using results::SummaryScore;
using results::Trend;
using ScreenRow = std::vector<ScreenText::Cell>;

constexpr size_t kMaxSummaryLineBytes = 2000;

Ink ink_of(Trend trend, Ink unclear = Ink::kPlain) {
  if (trend == Trend::kUnclear) return unclear;
  return trend == Trend::kBetter ? Ink::kGood : trend == Trend::kWorse ? Ink::kBad : Ink::kWarning;
}

const char* word_of(Trend trend) {
  if (trend == Trend::kUnclear) return "";
  return trend == Trend::kBetter ? "better" : trend == Trend::kWorse ? "worse" : "changed";
}

std::string with_unit(double value, bool is_share) {
  return wire::score_number(value, is_share) + (is_share ? "%" : "");
}

// Empty unless the score is the share of these documents that are right.
std::string count_of_right(double score, int64_t documents) {
  const double right = score * static_cast<double>(documents);
  if (std::abs(right - std::round(right)) > 1e-6) return "";
  return fmt::format("{} of {} right", results::in_thousands(std::llround(right)),
                     results::in_thousands(documents));
}

// Appends the values of a task, indented below its row. `cells_of` gives those after the label. A
// terminal has only the worst of many, and the lines for below the table say so.
void append_value_rows(const SummaryScore& task,
                       const std::function<ScreenRow(const SummaryScore::Value&)>& cells_of,
                       ScreenText::Rows& rows, std::vector<std::string>& below) {
  const size_t width = rows.back().size();
  for (const SummaryScore::Column& column : task.columns) {
    const size_t shown = shows_summary() ? column.shown : column.values.size();
    const std::string indent = "  " + (task.columns.size() > 1 ? column.name + ": " : "");
    for (const SummaryScore::Value& value : std::span(column.values).first(shown)) {
      ScreenRow& row = rows.emplace_back(cells_of(value));
      row.insert(row.begin(), {indent + results::value_label(value.value)});
      row.resize(width);
    }
    if (shown < column.values.size())
      below.push_back(fmt::format("{} shows the worst {} of {} values of {}; --verbose lists all.",
                                  task.task, shown, column.values.size(), column.name));
    for (const std::string& note : column.notes) below.push_back(task.task + ": " + note);
  }
}

void add_rows_with_notes(ScreenText::Rows rows, const std::vector<std::string>& below,
                         ScreenText& screen) {
  screen.add_columns(std::move(rows));
  for (const std::string& line : below) screen.add_paragraph(line, Ink::kDim);
}

// A value in the form of its task's row.
SummaryScore row_of_value(const SummaryScore& task, const SummaryScore::Value& value) {
  return {.task = "", .metric = "", .is_share = task.is_share, .cells = value.cells};
}

// The last cell has the task's other metrics.
ScreenRow row_of_one_model(const pb::TaskResult& task, const SummaryScore& score) {
  ScreenRow row{{score.task}, {}, {}, {}, {metric_in_words(score.metric), Ink::kPlain, true}};
  std::vector<std::string> others;
  for (const pb::Metric& metric : task.metrics()) {
    const std::string value = with_unit(metric.value(), wire::is_share_score(task, metric));
    if (printable(metric.name()) != score.metric) {
      // An F1 and the share of valid JSON stay beside the score, however narrow the screen is.
      if ((wire::is_own_metric(metric.name()) && !metric.traits().is_mean()) ||
          metric.name() == wire::kSetF1Metric) {
        row[4].text += ", " + metric_in_words(metric.name()) + " " + value;
      } else {
        others.push_back(metric_in_words(metric.name()) + " " + value);
      }
      continue;
    }
    if (score.is_share && wire::traits_of(task.task(), metric).is_proportion())
      row[1] = {count_of_right(metric.value(), wire::document_count(task))};
    row[2] = {value, Ink::kBold};
    if (const auto interval = results::interval_of(task, metric)) {
      row[3] = {"(" + results::summary_range(interval->wide, score.is_share) + ")", Ink::kDim,
                true};
    }
  }
  row.push_back({fmt::to_string(fmt::join(others, ", ")), Ink::kDim, true});
  return row;
}

ScreenRow cells_of_own_value(const SummaryScore::Value& value, bool is_share, bool has_counts) {
  const SummaryScore::Cell& cell = value.cells.front();
  if (!cell.score) return {{}, {"incomplete", Ink::kDim}};
  return {{has_counts ? count_of_right(*cell.score, value.questions) : ""},
          {with_unit(*cell.score, is_share)},
          {cell.interval ? "(" + results::summary_range(*cell.interval, is_share) + ")" : "",
           Ink::kDim, true},
          {cell.remark, cell.score == 0 ? Ink::kBad : Ink::kDim, true}};
}

ScreenText::Cell score_cell(const ExperimentSummary& summary, const SummaryScore& row,
                            size_t model) {
  if (const auto& score = row.cells[model].score)
    return {wire::score_number(*score, row.is_share), row.is_at_chance ? Ink::kDim : Ink::kPlain};
  return {summary.models[model].state.empty() ? "none" : summary.models[model].state, Ink::kDim};
}

// The change, its interval, and a word if it is clear.
void append_change(const SummaryScore& row, size_t model, ScreenRow& cells) {
  const auto& change = row.cells[model].change;
  if (!change) return cells.resize(cells.size() + 3);
  cells.push_back(
      {results::summary_change(change->difference, row.is_share), ink_of(change->trend)});
  cells.push_back(
      {change->interval ? results::summary_interval(*change->interval, row.is_share) : "",
       Ink::kDim});
  cells.push_back({change->is_at_floor ? "at floor" : word_of(change->trend),
                   ink_of(change->trend, Ink::kDim), true});
}

std::string task_label(const SummaryScore& row) { return row.task + (row.is_at_chance ? "*" : ""); }

void add_two_models(const ExperimentSummary& summary, ScreenText& screen) {
  constexpr size_t kMinNameColumns = 10;
  ScreenText::Rows rows{
      {{}, {}, {}, {"change"}, {"95% interval"}, {}, {summary.has_losses() ? "loss" : ""}}};
  std::vector<std::string> below;
  const auto cells_of = [&](const SummaryScore& row) {
    ScreenRow cells{score_cell(summary, row, 0), score_cell(summary, row, 1)};
    append_change(row, 1, cells);
    cells.emplace_back();
    if (const auto& change = row.cells[1].change;
        change && change->loss_ratio && summary.has_losses())
      cells.back() = {fmt::format("{:.2f}x", *change->loss_ratio),
                      change->has_far_higher_loss ? Ink::kBad : Ink::kDim};
    if (!row.cells[1].remark.empty()) cells.back() = {row.cells[1].remark, Ink::kBad, true};
    return cells;
  };
  const auto add_row = [&](const SummaryScore& row, Ink ink) {
    ScreenRow& cells = rows.emplace_back(cells_of(row));
    cells.insert(cells.begin(), {task_label(row), ink});
    append_value_rows(
        row, [&](const auto& value) { return cells_of(row_of_value(row, value)); }, rows, below);
  };
  for (const SummaryScore& row : summary.tasks)
    add_row(row, row.is_at_chance ? Ink::kDim : Ink::kPlain);
  if (summary.mean) add_row(*summary.mean, Ink::kBold);
  for (size_t room = screen.columns() / 3; room >= kMinNameColumns; --room) {
    const auto names = shortened({summary.models[0].name, summary.models[1].name}, room);
    rows[0][1] = {names[0], Ink::kBold};
    rows[0][2] = {names[1], Ink::kBold};
    if (screen.fits(rows)) break;
  }
  add_rows_with_notes(std::move(rows), below, screen);
}

// An arrow marks a clear change.
ScreenText::Cell marked_score_cell(const ExperimentSummary& summary, const SummaryScore& row,
                                   size_t model) {
  ScreenText::Cell cell = score_cell(summary, row, model);
  if (const auto& change = row.cells[model].change; change && change->trend != Trend::kUnclear)
    return {(change->difference > 0 ? "↑ " : "↓ ") + cell.text, ink_of(change->trend)};
  return cell;
}

// The tasks that have values, with a column for each model. A few models also have their changes.
void add_values_of_many_models(const ExperimentSummary& summary, ScreenText& screen) {
  constexpr size_t kMaxModelsWithChanges = 4;
  const bool has_changes = summary.models.size() <= kMaxModelsWithChanges;
  ScreenText::Rows rows{{{}}};
  for (const ExperimentSummary::Model& model : summary.models) {
    const bool is_first = rows[0].size() == 1;
    rows[0].push_back({model.name, Ink::kBold});
    if (has_changes && !is_first) rows[0].insert(rows[0].end(), {{"change"}, {"95% interval"}, {}});
  }
  const auto cells_of = [&](const SummaryScore& row) {
    ScreenRow cells;
    for (size_t model = 0; model < summary.models.size(); ++model) {
      cells.push_back(has_changes ? score_cell(summary, row, model)
                                  : marked_score_cell(summary, row, model));
      if (has_changes && model > 0) append_change(row, model, cells);
    }
    return cells;
  };
  std::vector<std::string> below;
  for (const SummaryScore& row : summary.tasks) {
    if (row.columns.empty()) continue;
    ScreenRow& cells = rows.emplace_back(cells_of(row));
    cells.insert(cells.begin(), {task_label(row)});
    append_value_rows(
        row, [&](const auto& value) { return cells_of(row_of_value(row, value)); }, rows, below);
  }
  if (rows.size() == 1) return;
  screen.add_paragraph("");
  add_rows_with_notes(std::move(rows), below, screen);
}

// The mean, or the only task, has its change. A sign marks the clear changes of other tasks.
void add_many_models(const ExperimentSummary& summary, ScreenText& screen) {
  const SummaryScore* main = summary.mean                ? &*summary.mean
                             : summary.tasks.size() == 1 ? &summary.tasks.front()
                                                         : nullptr;
  std::vector<std::string> labels;
  for (const SummaryScore& row : summary.tasks) labels.push_back(task_label(row));
  labels = shortened(std::move(labels), screen.columns() / 4);
  ScreenText::Rows tasks{{{}}}, changes{{{},
                                         {summary.mean || labels.empty() ? "mean" : labels.front()},
                                         {"change"},
                                         {"95% interval"},
                                         {}}};
  for (const std::string& label : labels) tasks.front().push_back({label});
  for (size_t model = 0; model < summary.models.size(); ++model) {
    ScreenRow& cells = tasks.emplace_back(ScreenRow{{summary.models[model].name}});
    for (const SummaryScore& row : summary.tasks)
      cells.push_back(marked_score_cell(summary, row, model));
    if (main != nullptr)
      append_change(
          *main, model,
          changes.emplace_back(ScreenRow{cells.front(), score_cell(summary, *main, model)}));
  }
  if (main == nullptr) return screen.add_columns(std::move(tasks));
  if (!summary.mean) return screen.add_columns(std::move(changes));
  ScreenText::Rows joined = tasks;
  for (size_t i = 0; i < joined.size(); ++i)
    joined[i].insert(joined[i].end(), changes[i].begin() + 1, changes[i].end());
  if (screen.fits(joined)) return screen.add_columns(std::move(joined));
  screen.add_columns(std::move(tasks));
  screen.add_paragraph("");
  screen.add_columns(std::move(changes));
}

}  // namespace

void add_task_rows(std::span<const pb::TaskResult> tasks, const ExperimentSummary& summary,
                   ScreenText& screen) {
  ScreenText::Rows rows;
  std::vector<std::string> below;
  for (const pb::TaskResult& task : tasks) {
    const auto score =
        std::ranges::find(summary.tasks, printable(task.task()), &SummaryScore::task);
    if (score == summary.tasks.end()) continue;
    const bool has_counts = !rows.emplace_back(row_of_one_model(task, *score))[1].text.empty();
    append_value_rows(
        *score,
        [&](const auto& value) { return cells_of_own_value(value, score->is_share, has_counts); },
        rows, below);
  }
  if (summary.mean)
    rows.push_back(
        {{"mean"}, {}, {with_unit(*summary.mean->cells[0].score, true), Ink::kBold}, {}, {}, {}});
  // The longest lists of other metrics move below the table until it fits.
  std::vector<std::string> moved(rows.size());
  while (!screen.fits(rows)) {
    const auto widest = std::ranges::max_element(
        rows, {}, [](const ScreenRow& row) { return row.back().text.size(); });
    if (widest->back().text.empty()) break;
    moved[static_cast<size_t>(widest - rows.begin())] =
        widest->front().text + ": " + std::exchange(widest->back().text, "");
  }
  add_rows_with_notes(std::move(rows), below, screen);
  std::erase(moved, "");
  if (!moved.empty()) screen.add_paragraph(fmt::to_string(fmt::join(moved, "; ")), Ink::kDim);
}

void add_summary(std::span<const results::ModelResult> models, const ExperimentSummary& whole,
                 const SummaryFooter& footer, ScreenText& screen) {
  ExperimentSummary summary = whole;
  std::vector<std::string> names;
  for (const ExperimentSummary::Model& model : summary.models) names.push_back(model.name);
  names = shortened(std::move(names), screen.columns() / 2);
  for (size_t i = 0; i < names.size(); ++i) {
    const std::string name = std::exchange(summary.models[i].name, names[i]);
    if (name == names[i]) continue;
    for (std::string& warning : summary.warnings)
      warning = eval::replace_all(warning, name, names[i]);
  }

  if (models.size() == 1) {
    std::vector<pb::TaskResult> tasks;
    for (const results::RunItems& part : models.front().parts) {
      for (const pb::TaskResult& task : wire::outermost_scores(wire::scores_of(part.row)))
        tasks.push_back(task);
    }
    add_task_rows(tasks, summary, screen);
  } else if (models.size() == 2 && !summary.tasks.empty()) {
    add_two_models(summary, screen);
  } else if (!summary.tasks.empty()) {
    add_many_models(summary, screen);
    add_values_of_many_models(summary, screen);
  }
  for (const std::string& remark : footer.remarks)
    screen.add_paragraph(printable(remark, kMaxSummaryLineBytes));
  if (const std::string caption = results::summary_caption(models, summary, footer.shows_checks);
      !caption.empty())
    screen.add_paragraph(caption, Ink::kDim);
  add_summary_end(summary, footer, screen);
}

std::string value_changes_paragraph(const ExperimentSummary& summary) {
  if (summary.models.size() < 2) return "";
  ScreenText screen = ScreenText::for_stdout();
  ExperimentSummary grouped{summary.models, summary.tasks, std::nullopt, {}};
  std::erase_if(grouped.tasks, [](const SummaryScore& row) { return row.columns.empty(); });
  if (grouped.tasks.empty() || grouped.models.size() > 2) {
    add_values_of_many_models(grouped, screen);
    return screen.text();
  }
  add_two_models(grouped, screen);
  return "\n" + screen.text();
}

void add_summary_end(const ExperimentSummary& summary, const SummaryFooter& footer,
                     ScreenText& screen) {
  for (const std::string& hint : footer.hints)
    screen.add_paragraph(printable(hint, kMaxSummaryLineBytes), Ink::kDim);
  if ((summary.models.size() > 1 && !summary.tasks.empty()) || !summary.warnings.empty())
    screen.add_paragraph("");
  for (const std::string& warning : summary.warnings)
    screen.add_paragraph("warning: " + warning, Ink::kWarning);
  for (const auto& [text, trend] : results::verdict_sentences(summary))
    screen.add_paragraph(text, ink_of(trend, Ink::kBold));
}

std::string verdict_paragraph(const ExperimentSummary& summary, bool with_warnings) {
  std::string text;
  if (with_warnings) {
    for (const std::string& warning : summary.warnings)
      text += fmt::format("warning: {}\n", warning);
  }
  for (const auto& sentence : results::verdict_sentences(summary)) text += sentence.text + "\n";
  return text.empty() ? "" : "\n" + text;
}

void add_gate(const results::Gate& gate, ScreenText& screen) {
  constexpr size_t kMaxFailures = 6;
  for (const std::string& warning : gate.warnings)
    screen.add_paragraph("warning: " + printable(warning, kMaxSummaryLineBytes), Ink::kWarning);
  std::vector<std::string> small;
  int64_t enough = 0;
  for (const results::TaskGate& task : gate.all_checks()) {
    if (task.has_too_few_questions) small.push_back(task.label());
    enough = std::max(enough, task.enough_questions);
  }
  if (!small.empty()) {
    screen.add_paragraph(
        fmt::format("Too few questions for this limit in {}{}.", results::names_in_words(small),
                    enough > 0 ? fmt::format("; about {}{} would do", results::in_thousands(enough),
                                             small.size() > 1 ? " each" : "")
                               : ""),
        Ink::kWarning);
  }
  const std::vector<std::string> failures = gate.all_failures();
  for (size_t i = 0; i < std::min(failures.size(), kMaxFailures); ++i)
    screen.add_paragraph(printable(failures[i], kMaxSummaryLineBytes));
  if (failures.size() > kMaxFailures)
    screen.add_paragraph(fmt::format("--verbose lists all {} failures.", failures.size()));
  screen.add_paragraph(gate.scope_sentence());
  screen.add_paragraph(gate_headline(gate), failures.empty() ? Ink::kGood : Ink::kBad);
}

std::string reported_gate(const results::Gate& gate) {
  std::string text = gate_headline(gate) + " " + gate.scope_sentence() + "\n";
  for (const std::string& failure : gate.all_failures())
    text += printable(failure, kMaxSummaryLineBytes) + "\n";
  for (const std::string& warning : gate.warnings)
    text += "warning: " + printable(warning, kMaxSummaryLineBytes) + "\n";
  return text;
}

}  // namespace muster::cli
