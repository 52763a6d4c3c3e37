#include "results/ranking/paper_table.h"

#include <algorithm>
#include <array>
#include <cmath>
#include <cstddef>
#include <cstdio>
#include <map>
#include <set>
#include <utility>
#include <vector>

#include "base/printable.h"
#include "results/ranking/ranking_columns.h"
#include "results/ranking/run_variants.h"
#include "wire/model/model_label.h"
#include "wire/model/option_values.h"
#include "wire/model/processor.h"
#include "wire/results/document_count.h"
#include "wire/results/grades.h"
#include "wire/results/metric_traits.h"
#include "wire/results/subset_score.h"
#include "wire/runs/experiment.h"
#include "wire/runs/submitters.h"

namespace muster::results {
namespace {

// More columns than these do not fit the width of a page, so they continue in a further tabular.
constexpr size_t kMaxLatexColumns = 4;
constexpr size_t kMaxPaperTextBytes = 4000;

using PaperTexts = std::vector<std::string>;

std::string join_paper_texts(const PaperTexts& texts, const std::string& separator) {
  std::string line;
  for (size_t i = 0; i < texts.size(); ++i) line.append(i == 0 ? "" : separator).append(texts[i]);
  return line;
}

std::string escape_for_markdown(const std::string& text) {
  constexpr std::string_view kMarkup = "\\`*_[]<>|~^$&#@{}";
  std::string out;
  for (size_t i = 0; i < text.size(); ++i) {
    const bool begins_link =
        text.compare(i, 3, "://") == 0 || (i >= 3 && text.compare(i - 3, 4, "www.") == 0);
    if (begins_link || kMarkup.find(text[i]) != std::string_view::npos) out += '\\';
    out += text[i];
  }
  return out;
}

std::string escape_for_latex(const std::string& text) {
  // A bracket or a star at the start of a row would become an argument of the row break before it.
  static const std::map<char, std::string_view> kSpellings = {{'\\', "\\textbackslash{}"},
                                                              {'~', "\\textasciitilde{}"},
                                                              {'^', "\\textasciicircum{}"},
                                                              {'<', "\\textless{}"},
                                                              {'>', "\\textgreater{}"},
                                                              {'|', "\\textbar{}"},
                                                              {'"', "\\texttt{\\char34}"},
                                                              {'`', "\\textasciigrave{}"},
                                                              {'[', "{[}"},
                                                              {']', "{]}"},
                                                              {'*', "{*}"}};
  constexpr std::string_view kSpecial = "&%$#_{}", kLigatures = "-',";
  std::string out;
  for (size_t i = 0; i < text.size(); ++i) {
    const char letter = text[i];
    if (const auto found = kSpellings.find(letter); found != kSpellings.end()) {
      out += found->second;
      continue;
    }
    if (kSpecial.find(letter) != std::string_view::npos) out += '\\';
    if (i > 0 && text[i - 1] == letter && kLigatures.find(letter) != std::string_view::npos)
      out += "{}";
    out += letter;
  }
  return out;
}

// A model under one variant, which may have taken several jobs.
struct PaperRow {
  size_t first = 0;  // Its first run.
  Json variant = Json::object();
  std::map<size_t, size_t> places{};  // Its row in each task of the ranking that it has.
};

PaperRow paper_row_of(std::span<const RankedRun> runs, const Ranking& ranking, size_t index) {
  const pb::JobRow& run = runs[index].row;
  PaperRow row{.first = index};
  for (size_t task = 0; task < ranking.tasks.size(); ++task) {
    const std::vector<Ranking::Row>& rows = ranking.tasks[task].rows;
    const auto found = std::ranges::find_if(rows, [&](const Ranking::Row& one) {
      return one.job == run.job() && one.run == run.run();
    });
    if (found == rows.end()) continue;
    row.places[task] = static_cast<size_t>(found - rows.begin());
    row.variant.update(found->variant);
  }
  return row;
}

bool share_paper_row(std::span<const RankedRun> runs, const Ranking& ranking, const PaperRow& a,
                     const PaperRow& b) {
  const RankedRun &of_a = runs[a.first], &of_b = runs[b.first];
  const pb::ModelPin &pin_a = of_a.row.model(), &pin_b = of_b.row.model();
  if (of_a.model != of_b.model || pin_a.commit() != pin_b.commit() ||
      pin_a.dtype() != pin_b.dtype() ||
      wire::options_digest(wire::without_processor(pin_a.options())) !=
          wire::options_digest(wire::without_processor(pin_b.options())))
    return false;
  for (const auto& [task, place] : a.places) {
    for (const auto& [other, other_place] : b.places) {
      if (ranking.tasks[task].name == ranking.tasks[other].name) return false;
    }
  }
  // A row's label must hold for all of its cells, which only one command guarantees.
  const std::string name = wire::name_without_part(wire::own_run_name(of_a.row));
  return (a.variant.empty() && b.variant.empty()) ||
         of_a.first_part.value_or(a.first) == of_b.first_part.value_or(b.first) ||
         (!name.empty() && name == wire::name_without_part(wire::own_run_name(of_b.row)));
}

std::vector<PaperRow> find_paper_rows(std::span<const RankedRun> runs, const Ranking& ranking) {
  std::vector<PaperRow> rows;
  for (size_t index = 0; index < runs.size(); ++index) {
    PaperRow row = paper_row_of(runs, ranking, index);
    const auto same = std::find_if(rows.rbegin(), rows.rend(), [&](const PaperRow& earlier) {
      return share_paper_row(runs, ranking, earlier, row);
    });
    if (same == rows.rend()) {
      rows.push_back(std::move(row));
      continue;
    }
    same->places.merge(row.places);
    same->variant.update(row.variant);
  }
  return rows;
}

// The author knows where shared weights came from, although the pool takes them for a folder.
std::string paper_model_name(const RankedRun& run) {
  pb::ModelPin model = run.row.model();
  const std::string hub_name = wire::shared_hub_name(model, model.path());
  if (hub_name.empty()) return run.model.starts_with("./") ? run.model.substr(2) : run.model;
  model.set_name(hub_name);
  model.clear_path();
  return wire::model_label(model);
}

class PaperTable {
 public:
  PaperTable(std::span<const RankedRun> runs, const Ranking& ranking, TableFormat format)
      : runs_(runs), format_(format), rows_(find_paper_rows(runs, ranking)) {
    for (const PaperRow& row : rows_) dtypes_.insert(runs[row.first].row.model().dtype());
    add_labels();
    for (size_t task = 0; task < ranking.tasks.size(); ++task) add_task(ranking, task);
  }

  [[nodiscard]] std::string markdown() const {
    const auto line = [](const PaperTexts& cells) {
      return "| " + join_paper_texts(cells, " | ") + " |\n";
    };
    PaperTexts alignment(columns_.size() + 1, "--:");
    alignment.front() = ":--";
    std::string out;
    for (size_t i = 0; i < labels_.size(); ++i) {
      PaperTexts cells{labels_[i]};
      for (const Column& column : columns_) cells.push_back(column.cells[i]);
      out += line(cells) + (i == 0 ? line(alignment) : "");
    }
    return out + "\nTable: " + caption() + "\n";
  }

  [[nodiscard]] std::string latex() const {
    std::string out =
        "% Requires \\usepackage{booktabs,graphicx}\n\\begin{table}\n\\centering\\small\n"
        "\\caption{" +
        caption() + "}\n\\smallskip\n";
    for (size_t begin = 0; begin < columns_.size();) {
      size_t end = std::min(begin + kMaxLatexColumns, columns_.size());
      if (end < columns_.size() && !columns_[end].begins_task) --end;
      if (begin > 0) out += "\\par\\medskip\n";
      out += tabular(std::span(columns_).subspan(begin, end - begin));
      begin = end;
    }
    return out + "\\end{table}\n";
  }

 private:
  struct Column {
    PaperTexts cells;  // The heading, and then one for each row. They are escaped.
    bool begins_task = false;
  };

  [[nodiscard]] bool is_latex() const { return format_ == TableFormat::kLatex; }
  [[nodiscard]] std::string text(const std::string& plain) const {
    return escape_text(plain, format_);
  }
  [[nodiscard]] std::string delta() const { return is_latex() ? "$\\Delta$" : "Δ"; }
  [[nodiscard]] std::string at_least() const { return is_latex() ? "$\\geq$" : "≥"; }
  [[nodiscard]] std::string dash() const { return is_latex() ? "--" : "–"; }

  void add_labels() {
    PaperTexts plain;
    for (const PaperRow& row : rows_) {
      const RankedRun& run = runs_[row.first];
      const std::string& dtype = run.row.model().dtype();
      const std::string suffix = dtypes_.size() > 1 && !dtype.empty() ? " (" + dtype + ")" : "";
      plain.push_back(label_with_variant(paper_model_name(run) + suffix, row.variant));
    }
    labels_.emplace_back("Model");
    for (size_t i = 0; i < rows_.size(); ++i) {
      const pb::JobRow& run = runs_[rows_[i].first].row;
      const std::string name = wire::name_without_part(wire::own_run_name(run));
      const bool is_unique = std::ranges::count(plain, plain[i]) == 1;
      labels_.push_back(
          text(is_unique ? plain[i] : plain[i] + " (" + (name.empty() ? run.job() : name) + ")"));
    }
  }

  [[nodiscard]] std::string number(const RankingColumn& column, double value,
                                   bool in_percent) const {
    if (!std::isfinite(value)) return "not finite";
    std::string digits = column.number(value);
    if (in_percent) {
      std::array<char, 32> percent{};
      const bool has_sign = column.format == RankingColumn::Format::kSigned && value != 0;
      std::snprintf(percent.data(), percent.size(), has_sign ? "%+.1f" : "%.1f", 100 * value);
      digits = percent.data();
    }
    return is_latex() && digits.starts_with('-') ? "$-$" + text(digits.substr(1)) : text(digits);
  }

  [[nodiscard]] std::string figure(const RankingColumn& column, const RankingColumn::Cell& cell,
                                   bool in_percent) const {
    if (!cell.value) return dash();
    std::string out =
        (cell.is_lower_bound ? at_least() + " " : "") + number(column, *cell.value, in_percent);
    if (!cell.interval) return out;
    const std::string bounds = "[" + number(column, cell.interval->low, in_percent) + ", " +
                               number(column, cell.interval->high, in_percent) + "]";
    return out + (is_latex() ? " {\\scriptsize " + bounds + "}" : " " + bounds);
  }

  void add_task(const Ranking& ranking, size_t index) {
    const Ranking::Task& task = ranking.tasks[index];
    const RankingColumns table = ranking_columns(ranking, task);
    const RankingColumn &level = table.of_role(RankingColumn::Role::kLevel),
                        &distance = table.of_role(RankingColumn::Role::kDistance);
    const bool is_kl = task.measures_divergence();
    const bool in_percent = !is_kl && std::ranges::all_of(task.rows, [&](const Ranking::Row& row) {
      return wire::traits_of(task.name, row.score.metric).is_proportion();
    });
    const bool counts_differ = std::ranges::any_of(task.rows, [&](const Ranking::Row& row) {
      return paper_extent(row.score.task) != paper_extent(task.baseline().score.task);
    });
    const bool has_namesake =
        std::ranges::count(ranking.tasks, task.name, &Ranking::Task::name) > 1;
    const std::string title = task.name + (has_namesake ? " (" + task.metric + ")" : "");
    Column scores{{text(is_kl ? level.title : title)}, true};
    Column differences{{is_kl ? text(distance.title) : delta()}};
    for (const PaperRow& row : rows_) {
      const auto place = row.places.find(index);
      if (place == row.places.end()) {
        scores.cells.push_back(dash());
        differences.cells.push_back(dash());
        continue;
      }
      const Ranking::Row& ranked = task.rows[place->second];
      RankingColumn::Cell cell = level.cells[place->second];
      cell.is_lower_bound = ranked.score.metric.traits().is_of_scorer() &&
                            wire::count_of(pb::MISS_NOT_GRADED, ranked.score.task) > 0;
      scores.cells.push_back(figure(level, cell, in_percent));
      if (counts_differ) scores.cells.back() += text(" (" + paper_extent(ranked.score.task) + ")");
      differences.cells.push_back(
          ranked.is_baseline ? "baseline"
                             : figure(distance, distance.cells[place->second], in_percent));
    }
    columns_.push_back(std::move(scores));
    if (task.rows.size() > 1) columns_.push_back(std::move(differences));
    has_differences_ = has_differences_ || (task.rows.size() > 1 && !is_kl);

    PaperTexts facts{(is_kl ? "KL divergence from the baseline in " : "") + table.measure +
                     (in_percent ? " in %" : "")};
    if (std::ranges::any_of(task.rows, [](const auto& row) { return row.score.task.reported(); }))
      facts.emplace_back("reported by the submitter");
    if (!counts_differ)
      facts.push_back(is_kl ? table.extent : paper_extent(task.baseline().score.task));
    for (std::string& setting : shared_settings(task)) facts.push_back(std::move(setting));
    task_notes_.push_back(text(title + ": " + join_paper_texts(facts, ", ") + "."));
  }

  static std::string paper_extent(const pb::TaskResult& task) {
    if (wire::is_subset(task)) return wire::subset_in_words(task);
    const int64_t count = wire::document_count(task);
    if (count >= task.documents()) return "n = " + std::to_string(count);
    return "n = " + std::to_string(count) + " of " + std::to_string(task.documents());
  }

  [[nodiscard]] PaperTexts shared_settings(const Ranking::Task& task) const {
    const Ranking::Row& baseline = task.baseline();
    PaperTexts shared = list_scored_settings(runs_[baseline.index].row, baseline.score.task);
    for (const Ranking::Row& row : task.rows)
      keep_shared_phrases(list_scored_settings(runs_[row.index].row, row.score.task), shared);
    return shared;
  }

  [[nodiscard]] std::string caption() const {
    PaperTexts sentences{text("Scores with 95% confidence intervals.")};
    if (has_differences_)
      sentences.push_back(delta() + " is the difference from the baseline, paired by question.");
    sentences.insert(sentences.end(), task_notes_.begin(), task_notes_.end());
    if (dtypes_.size() == 1 && !dtypes_.begin()->empty())
      sentences.push_back(text("The dtype is " + *dtypes_.begin() + "."));
    return join_paper_texts(sentences, " ");
  }

  // The box shrinks a tabular that is wider than the page, and leaves any other as it is.
  [[nodiscard]] std::string tabular(std::span<const Column> columns) const {
    std::string out =
        "\\resizebox{\\ifdim\\width>\\linewidth\\linewidth\\else\\width\\fi}{!}{%\n"
        "\\begin{tabular}{l" +
        std::string(columns.size(), 'r') + "}\n\\toprule\n";
    for (size_t i = 0; i < labels_.size(); ++i) {
      PaperTexts cells{labels_[i]};
      for (const Column& column : columns) cells.push_back(column.cells[i]);
      out += join_paper_texts(cells, " & ") + " \\\\\n" + (i == 0 ? "\\midrule\n" : "");
    }
    return out + "\\bottomrule\n\\end{tabular}}\n";
  }

  std::span<const RankedRun> runs_;
  TableFormat format_;
  std::vector<PaperRow> rows_;
  std::set<std::string> dtypes_;
  PaperTexts labels_, task_notes_;  // Escaped. The labels begin with their heading.
  std::vector<Column> columns_;
  bool has_differences_ = false;
};

}  // namespace

std::string escape_text(std::string_view text, TableFormat format) {
  const std::string line = printable(text, kMaxPaperTextBytes);
  return format == TableFormat::kLatex ? escape_for_latex(line) : escape_for_markdown(line);
}

std::string paper_table(std::span<const RankedRun> runs, const Ranking& ranking,
                        TableFormat format) {
  const PaperTable table(runs, ranking, format);
  return format == TableFormat::kLatex ? table.latex() : table.markdown();
}

}  // namespace muster::results
