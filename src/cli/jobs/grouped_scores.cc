#include "cli/jobs/grouped_scores.h"

#include <algorithm>
#include <array>
#include <cmath>
#include <cstdio>
#include <limits>
#include <map>
#include <set>
#include <utility>

#include "base/printable.h"
#include "cli/output/table.h"
#include "client/ended_run.h"
#include "client/job_pages.h"
#include "eval/metric.h"
#include "results/answer_row.h"
#include "results/column_scores.h"
#include "wire/results/grades.h"
#include "wire/results/partial_result.h"
#include "wire/route.h"

namespace muster::cli {
namespace {

// A document with a text that failed or was not graded has this score.
constexpr double kUngradedScore = std::numeric_limits<double>::quiet_NaN();

Result<std::vector<double>> document_scores(results::AnswerSource source,
                                            const pb::Metric& metric) {
  std::vector<double> scores;
  MUSTER_TRY_STATUS(results::read_answer_rows(
      std::move(source), metric.name(), [&](const results::AnswerDocument& document) {
        std::vector<double> samples;
        for (const results::AnswerRow& row : document.samples)
          samples.push_back(row.score.value_or(kUngradedScore));
        scores.push_back(eval::mean(samples));
      }));
  return scores;
}

Json grouped_entry(const results::ColumnCells& column, const std::string& metric,
                   const std::vector<double>& scores) {
  Json entry{{"metric", metric}};
  for (const results::ValueScore& score : results::scores_by_value(column, scores))
    entry["values"].push_back(results::value_score_json(score));
  if (!column.notes.empty()) entry["notes"] = column.notes;
  return entry;
}

class ScoreGrouper {
 public:
  ScoreGrouper(client::PoolClient& pool, const std::vector<std::string>& columns, wire::Lead lead)
      : pool_(pool), columns_(columns), lead_(lead) {
    for (const std::string& name : columns) missing_[name] = "the run has no benchmark file";
  }

  Status add_run(const pb::JobRow& row, const std::vector<pb::ItemScores>& item_scores) {
    MUSTER_TRY(const auto run, client::EndedRun::open(pool_, row));
    for (const pb::TaskResult& result : run.tasks()) {
      MUSTER_TRY(eval::TaskData task, client::read_run_task(pool_, row, result));
      const auto own = std::ranges::find(item_scores, task.task, &pb::ItemScores::task);
      wire::ItemCursor answers = run.answers(task.task, own == item_scores.end() ? nullptr : &*own);
      MUSTER_TRY_STATUS(
          add_task(std::move(task), wire::with_item_metrics(result), std::move(answers)));
    }
    return {};
  }

  Result<Json> finish() && {
    if (missing_.empty()) return std::move(grouped_);
    return fail(Code::kNotFound, "--group_by: " + missing_.begin()->second);
  }

 private:
  Result<std::vector<results::ColumnCells>> find_columns(const eval::TaskData& task) {
    std::vector<results::ColumnCells> found;
    for (const std::string& name : columns_) {
      auto column = results::read_column(task.items, name, task.num_fewshot > 0);
      if (column) {
        found.push_back(*std::move(column));
        missing_.erase(name);
      } else if (column.error().code != Code::kNotFound) {
        return fail(column.error().in(task.task));
      } else if (missing_.contains(name)) {
        missing_[name] = column.error().message +
                         ". To add a column of the file, repeat 'muster run' with --group_by";
      }
    }
    return found;
  }

  Status add_task(eval::TaskData task, const pb::TaskResult& result, wire::ItemCursor answers) {
    MUSTER_TRY(const auto columns, find_columns(task));
    if (columns.empty()) return {};
    const pb::Metric* metric = wire::leading_metric(result, lead_);
    if (metric == nullptr) {
      pool_.on_news(printable(task.task) + " has no score to group");
      return {};
    }
    const std::string name = task.task;
    MUSTER_TRY(const auto scores,
               document_scores({std::move(task), result, std::move(answers)}, *metric));
    for (const results::ColumnCells& column : columns) {
      if (column.values.size() != scores.size())
        return fail(Code::kDataLoss, "--group_by: the documents of " + name + " lack ids");
      grouped_[name][column.name] = grouped_entry(column, metric->name(), scores);
    }
    return {};
  }

  client::PoolClient& pool_;
  const std::vector<std::string>& columns_;
  wire::Lead lead_;
  std::map<std::string, std::string> missing_;  // The columns not found so far, and why.
  Json grouped_;
};

std::string grouped_number(const Json& number) {
  if (number.is_null()) return "N/A";
  const auto value = number.get<double>();
  std::array<char, 32> text{};
  std::snprintf(text.data(), text.size(), std::abs(value) < 1e15 ? "%.4f" : "%.4e", value);
  return text.data();
}

std::vector<std::string> grouped_cells(const Json& score) {
  constexpr size_t kMaxValueBytes = 80;
  const auto value = score["value"].get<std::string>();
  std::string interval = score["low"].is_null() ? "N/A"
                                                : grouped_number(score["low"]) + " to " +
                                                      grouped_number(score["high"]);
  if (score["ungraded"] != 0) interval = "incomplete: " + score["ungraded"].dump() + " not graded";
  return {value.empty() ? "(empty)" : printable(value, kMaxValueBytes), score["n"].dump(),
          grouped_number(score["score"]), interval};
}

}  // namespace

Result<Json> read_grouped_scores(client::PoolClient& pool, const std::vector<pb::JobRow>& runs,
                                 const std::vector<pb::ItemScores>& item_scores,
                                 const std::vector<std::string>& columns, wire::Lead lead) {
  if (columns.empty()) return Json();
  ScoreGrouper grouper(pool, columns, lead);
  for (const pb::JobRow& run : runs) {
    if (wire::route_of(run).is_own_benchmark())
      MUSTER_TRY_STATUS(grouper.add_run(run, item_scores));
  }
  return std::move(grouper).finish();
}

Status add_grouped_scores(const client::ScoredResponses& scored,
                          const std::vector<std::string>& columns, Json& grouped) {
  if (columns.empty() || scored.metrics.empty()) return {};
  std::vector<std::vector<double>> samples(scored.set.problems.size());
  for (size_t i = 0; i < scored.grades.size(); ++i) {
    const bool is_graded = scored.grades[i].miss() != pb::MISS_NOT_GRADED;
    samples[scored.set.texts[i].problem].push_back(is_graded ? scored.scores[i] : kUngradedScore);
  }
  std::vector<double> scores;
  for (const std::vector<double>& one : samples) scores.push_back(eval::mean(one));
  const auto columns_of = [&](size_t i) {
    return i < scored.columns.size() ? scored.columns[i] : Json();
  };
  std::string title = scored.set.name;
  for (int number = 2; grouped.contains(title); ++number)
    title = scored.set.name + " (" + std::to_string(number) + ")";
  const std::string metric = scored.scorer.empty() ? scored.metrics.front().name()
                                                   : wire::kScorerMetric + ("," + scored.scorer);
  for (const std::string& name : columns) {
    auto column = results::read_column(scores.size(), columns_of, name);
    if (!column) return fail(column.error().in("--group_by: " + title));
    column->questions = scored.set.questions;
    grouped[title][column->name] = grouped_entry(*column, metric, scores);
  }
  return {};
}

std::string grouped_scores_text(const Json& grouped) {
  return grouped_summary_text({results::SummaryRow{.grouped = grouped}});
}

std::string grouped_summary_text(const std::vector<results::SummaryRow>& models) {
  std::map<std::array<std::string, 3>, Table> tables;
  std::map<std::array<std::string, 3>, std::set<std::string>> notes;
  const auto add = [&](const std::string& model, const std::string& task, const std::string& column,
                       const Json& entry) {
    const auto metric = entry["metric"].get<std::string>();
    std::vector<Table::Column> head{{printable(task + " by " + column)},
                                    {"n", Table::Align::kRight},
                                    {printable(metric), Table::Align::kRight},
                                    {"95% interval"}};
    if (models.size() > 1) head.insert(head.begin(), Table::Column{"Model"});
    Table& table =
        tables.try_emplace(std::array{task, column, metric}, std::move(head)).first->second;
    for (const Json& note : get_or_null(entry, "notes"))
      notes[{task, column, metric}].insert(note.get<std::string>());
    for (const Json& score : entry["values"]) {
      std::vector<std::string> cells = grouped_cells(score);
      if (models.size() > 1) cells.insert(cells.begin(), model);
      table.add_row(std::move(cells));
    }
  };
  for (const results::SummaryRow& row : models) {
    for (const auto& task : row.grouped.items()) {
      for (const auto& column : task.value().items())
        add(row.label(), task.key(), column.key(), column.value());
    }
  }
  std::string text;
  for (const auto& [key, table] : tables) {
    text += "\n" + table.text();
    for (const std::string& note : notes[key]) text += note + "\n";
  }
  return text;
}

}  // namespace muster::cli
