#include "results/ranking/summary.h"

#include <algorithm>
#include <cmath>
#include <cstdio>
#include <iterator>
#include <set>
#include <span>
#include <utility>

#include "results/checkpoint_step.h"
#include "results/csv_cell.h"
#include "results/partial_json.h"
#include "results/ranking/ranking.h"
#include "results/score_notes.h"
#include "wire/job_state.h"
#include "wire/results/document_count.h"
#include "wire/results/grades.h"
#include "wire/results/leading_metric.h"
#include "wire/results/notes.h"
#include "wire/results/partial_result.h"
#include "wire/results/result_table.h"
#include "wire/results/sampling_notes.h"
#include "wire/results/subset_score.h"
#include "wire/results/task_notes.h"
#include "wire/task_selection.h"

namespace muster::results {
namespace {

constexpr size_t kMaxTableColumns = 256, kMaxIncompleteNotes = 3;

Json finite_or_null(double value) { return std::isfinite(value) ? Json(value) : Json(); }

std::string four_decimals(double value) {
  if (!std::isfinite(value)) return "not finite";
  char text[32];
  std::snprintf(text, sizeof text, std::abs(value) < 1e15 ? "%.4f" : "%.4e", value);
  return text;
}

std::string value_with_stderr(const pb::Metric& metric) {
  return four_decimals(metric.value()) + " ± " +
         (metric.has_stderr() ? four_decimals(metric.stderr()) : "N/A");
}

// The fewest votes that any item of the run has.
std::string fewest_votes(const pb::JobRow& run) {
  const auto& tasks = wire::scores_of(run).tasks();
  const auto fewest = std::min_element(tasks.begin(), tasks.end(), [](auto& a, auto& b) {
    return a.least_votes() < b.least_votes();
  });
  if (fewest == tasks.end()) return "";
  std::string wanted = std::to_string(fewest->wanted_votes());
  if (fewest->items_below() == 0) return wanted;
  return std::to_string(fewest->least_votes()) + " of " + wanted;
}

Json summary_score_json(const MainScore& score) {
  return {{"value", finite_or_null(score.metric.value())},
          {"stderr", score.metric.has_stderr() ? finite_or_null(score.metric.stderr()) : Json()},
          {"metric", score.metric.name()},
          {"shots", score.task.num_fewshot()},
          {"n", wire::document_count(score.task)},
          {"votes", score.task.least_votes()}};
}

Json summary_row_json(const SummaryRow& row) {
  const bool has_job = !row.run.job().empty();
  const auto step = find_step(row.run);
  return {{"model", row.model},
          {"step", step ? Json(step->number) : Json()},
          {"state", row.state},
          {"job", has_job ? Json(row.run.job()) : Json()},
          {"run", has_job ? Json(row.run.run()) : Json()},
          {"reason", row.reason},
          {"results_file", row.results_file.empty() ? Json() : Json(row.results_file)}};
}

std::string csv_field(const Json& value) {
  if (value.is_null()) return "";
  return value.is_string() ? csv_cell(value.get<std::string>()) : value.dump();
}

std::string csv_record(const std::vector<Json>& fields) {
  std::string line;
  for (size_t i = 0; i < fields.size(); ++i) {
    line.append(i == 0 ? "" : ",").append(csv_field(fields[i]));
  }
  return line + "\r\n";
}

// A run that stopped early may have some subjects of a group. They get no columns of their own.
std::vector<MainScore> final_scores(const pb::JobRow& run, std::vector<MainScore> scores) {
  if (!wire::is_over(run.state())) return {};
  if (run.state() == pb::JOB_STATE_DONE) return scores;
  const bool stopped_early = !wire::unfinished_tasks(run).empty();
  const std::vector<std::string> selection = wire::selection_of(run.request());
  const std::set<std::string> named(selection.begin(), selection.end());
  std::erase_if(scores, [&](const MainScore& score) {
    return score.task.provisional() || (stopped_early && !named.contains(score.task.task()));
  });
  return scores;
}

std::vector<MainScore> summarized_scores(const SummaryRow& row, const auto& scores_of_run) {
  std::vector<MainScore> scores;
  for (const pb::JobRow& run : row.parts.empty() ? std::span(&row.run, 1) : std::span(row.parts))
    std::ranges::move(final_scores(run, scores_of_run(run)), std::back_inserter(scores));
  return scores;
}

void add_incomplete_notes(const SummaryRow& row, std::vector<std::string>& lines) {
  const std::vector<pb::TaskResult> entries = wire::incomplete_entries(row.run.partial());
  for (size_t i = 0; i < std::min(entries.size(), kMaxIncompleteNotes); ++i) {
    lines.push_back(entries[i].task() + " of " + row.label() + ": " +
                    wire::incomplete_in_words(entries[i]));
  }
  if (entries.size() <= kMaxIncompleteNotes) return;
  lines.push_back(row.label() + " has " + std::to_string(entries.size()) +
                  " incomplete tasks and groups; its own table and results file list them");
}

constexpr const char* kLmEvalKey = "lm_eval";

// The key in JSON of a metric that is not in the task's own column.
const char* json_key_of(const pb::Metric& metric) {
  if (!metric.traits().is_of_scorer()) return kLmEvalKey;
  return metric.name().starts_with(wire::kOverlapMetric) ? wire::kOverlapMetric
                                                         : wire::kScorerMetric;
}

std::string column_name(const MainScore& score, const std::string& json_key) {
  if (json_key.empty()) return score.task.task();
  return score.task.task() + " " +
         (json_key == kLmEvalKey ? wire::split_metric_name(score.metric.name()).metric : json_key);
}

// In the order of the run's tasks.
std::vector<MainScore> scores_of_own_columns(const pb::JobRow& run, wire::Lead lead) {
  std::vector<MainScore> scores = main_scores(run);
  for (MainScore& leading : leading_scores(run, lead)) {
    const auto same = std::ranges::find(scores, leading.task.task(),
                                        [](const MainScore& one) { return one.task.task(); });
    *(same == scores.end() ? scores.emplace(same) : same) = std::move(leading);
  }
  return scores;
}

std::vector<std::vector<std::string>> transposed(std::vector<std::vector<std::string>> cells) {
  std::vector<std::vector<std::string>> turned(cells.front().size());
  for (std::vector<std::string>& line : cells) {
    for (size_t i = 0; i < line.size(); ++i) turned[i].push_back(std::move(line[i]));
  }
  return turned;
}

}  // namespace

std::string SummaryRow::label() const { return label_with_variant(model, variant); }

const MainScore* Summary::Column::find(size_t row) const {
  const auto found = scores.find(row);
  return found == scores.end() ? nullptr : &found->second;
}

bool Summary::Column::admits(const MainScore& score) const {
  return std::ranges::all_of(scores, [&](const auto& one) {
    return one.second.key == score.key || differ_only_in_form(one.second, score);
  });
}

bool Summary::Column::has_several_forms() const {
  return std::ranges::any_of(scores,
                             [&](const auto& one) { return one.second.key != first().key; });
}

const std::string& Summary::Column::settings() const {
  return has_several_forms() ? first().form->settings : first().settings;
}

Summary::Summary(std::vector<SummaryRow> rows, wire::Lead lead) : rows_(std::move(rows)) {
  const auto own_scores = [lead](const pb::JobRow& run) {
    return scores_of_own_columns(run, lead);
  };
  for (size_t row = 0; row < rows_.size(); ++row) {
    for (const MainScore& score : summarized_scores(rows_[row], own_scores))
      column_for(score, "").scores[row] = score;
  }
  for (const auto scores_of_run : {scorer_scores, main_scores}) {
    for (size_t row = 0; row < rows_.size(); ++row) {
      for (const MainScore& score : summarized_scores(rows_[row], scores_of_run)) {
        const pb::Metric* leading = wire::leading_metric(score.task, lead);
        if (score.metric.traits().is_of_scorer() ||
            (leading != nullptr && leading->traits().is_of_scorer()))
          column_for(score, json_key_of(score.metric)).scores[row] = score;
      }
    }
  }
}

Summary::Column& Summary::column_for(const MainScore& score, const std::string& json_key) {
  const std::string name = column_name(score, json_key);
  std::vector<size_t>& namesakes = columns_by_task_[name];
  for (const size_t index : namesakes) {
    if (columns_[index].admits(score)) return columns_[index];
  }
  namesakes.push_back(columns_.size());
  Column& added = columns_.emplace_back(Column{name, name, json_key, {}});
  if (namesakes.size() > 1) added.name += " (" + std::to_string(namesakes.size()) + ")";
  return added;
}

std::vector<const Summary::Column*> Summary::shown_columns() const {
  std::vector<const Column*> shown;
  std::set<std::string> keys;
  for (const Column& column : columns_) {
    if (keys.insert(column.first().key).second) shown.push_back(&column);
  }
  return shown;
}

std::vector<std::vector<std::string>> Summary::table() const {
  std::vector<std::vector<std::string>> cells = {{"Model"}};
  const std::vector<const Column*> shown = shown_columns();
  for (const Column* column : shown) cells.front().push_back(column->name);
  cells.front().insert(cells.front().end(), {"votes", "Job", "State"});
  for (size_t i = 0; i < rows_.size(); ++i) {
    const SummaryRow& row = rows_[i];
    std::vector<std::string>& line = cells.emplace_back();
    line.push_back(row.label());
    std::set<std::string> incomplete;
    for (const pb::TaskResult& task : wire::incomplete_entries(row.run.partial()))
      incomplete.insert(task.task());
    for (const Column* column : shown) {
      const MainScore* score = column->find(i);
      const char* gap = incomplete.contains(column->name) ? "incomplete" : "";
      line.push_back(score != nullptr ? value_with_stderr(score->metric) : gap);
    }
    line.insert(line.end(), {fewest_votes(row.run), row.run.job(), row.state});
  }
  if (shown.size() > kMaxTableColumns) return transposed(std::move(cells));
  return cells;
}

std::vector<std::string> Summary::legend() const {
  std::vector<std::string> lines;
  for (const Column* shown : shown_columns()) {
    const Column& column = *shown;
    const pb::TaskResult& task = column.first().task;
    const pb::Metric& metric = column.first().metric;
    const std::string asked = column.has_several_forms()
                                  ? "chat models with their templates and others with plain prompts"
                                  : std::to_string(task.num_fewshot()) + "-shot";
    std::string line = column.name + ": " + metric.name() + " ± standard error, " + asked + ", " +
                       std::to_string(wire::document_count(task)) + " of " +
                       std::to_string(task.documents()) +
                       (task.repeats() > 1 ? " documents" : " items");
    if (wire::is_subset(task)) line += " (a random subset)";
    if (!column.settings().empty()) line += "; " + column.settings();
    if (task.reported()) line += "; reported by the submitter";
    if (metric.traits().lower_is_better()) line += "; lower is better";
    if (column.name != column.first_name) {
      line += "; its items or settings differ, so it is not comparable with " + column.first_name;
    }
    lines.push_back(std::move(line));
  }
  SharedNotes protocols;
  for (const SummaryRow& row : rows_) protocols.add(row.label(), wire::protocol_lines(row.run));
  for (std::string& line : protocols.lines(rows_.size(), "All")) lines.push_back(std::move(line));
  for (const SummaryRow& row : rows_) add_incomplete_notes(row, lines);
  return lines;
}

std::vector<std::string> Summary::notes() const {
  SharedNotes notes;
  for (const SummaryRow& row : rows_)
    notes.add(row.label(), wire::note_lines(wire::result_notes(wire::scores_of(row.run))));
  return notes.lines(rows_.size(), "All");
}

Json Summary::json() const {
  Json out{{"columns", Json::array()}, {"models", Json::array()}};
  for (const Column& column : columns_) {
    const MainScore& score = column.first();
    // A program may expect one entry of `columns` and `scores` for each task and its settings.
    out[column.json_key.empty() ? "columns" : column.json_key].push_back(
        {{"name", column.name},
         {"task", score.task.task()},
         {"settings", column.settings()},
         {"reported", score.task.reported()},
         {"higher_is_better", !score.metric.traits().lower_is_better()}});
  }
  for (size_t i = 0; i < rows_.size(); ++i) {
    Json row = summary_row_json(rows_[i]);
    row["scores"] = Json::object();
    for (const Column& column : columns_) {
      const MainScore* score = column.find(i);
      if (score == nullptr) continue;
      const std::string key = column.json_key.empty() ? "scores" : column.json_key;
      Json& entry = row[key][column.name] = summary_score_json(*score);
      entry["note"] = wire::join_notes(wire::notes_of(score->task));
      entry["cut_texts"] = score->task.cut_texts();
      entry["unfinished_thinking"] = score->task.unfinished_thinking();
      if (!score->task.misses().empty()) entry["misses"] = wire::misses_json(score->task);
    }
    if (rows_[i].run.has_partial()) row["incomplete"] = incomplete_json(rows_[i].run.partial());
    if (!rows_[i].grouped.is_null()) row["group_by"] = rows_[i].grouped;
    if (!rows_[i].variant.is_null()) row["variant"] = rows_[i].variant;
    out["models"].push_back(std::move(row));
  }
  return out;
}

std::string Summary::csv() const {
  const Json row_fields = summary_row_json({}), score_fields = summary_score_json({});
  std::vector<Json> header;
  for (const auto& field : row_fields.items()) header.emplace_back(field.key());
  for (const Column& column : columns_) {
    for (const auto& field : score_fields.items()) {
      header.emplace_back(field.key() == "value" ? column.name : column.name + "_" + field.key());
    }
  }
  const bool is_varied = !rows_.empty() && !rows_.front().variant.is_null();
  if (is_varied) header.emplace_back("variant");
  std::string text = csv_record(header);
  for (size_t i = 0; i < rows_.size(); ++i) {
    const Json row = summary_row_json(rows_[i]);
    std::vector<Json> fields(row.begin(), row.end());
    for (const Column& column : columns_) {
      const MainScore* score = column.find(i);
      const Json values = score != nullptr ? summary_score_json(*score) : Json::object();
      for (const auto& field : score_fields.items()) {
        fields.push_back(get_or_null(values, field.key()));
      }
    }
    if (is_varied) fields.emplace_back(rows_[i].variant.dump());
    text += csv_record(fields);
  }
  return text;
}

}  // namespace muster::results
