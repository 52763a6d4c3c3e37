#include "results/summary.h"

#include <algorithm>
#include <cmath>
#include <cstdio>
#include <set>
#include <utility>

#include "results/checkpoint_step.h"
#include "results/csv_cell.h"
#include "wire/results/document_count.h"
#include "wire/results/task_notes.h"

namespace muster::results {
namespace {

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
  const auto& tasks = run.result().tasks();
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

// Other notes of a job are repeated in its tasks.
std::string template_note(const std::vector<SummaryRow>& rows) {
  std::string first, text;
  int count = 0;
  for (const SummaryRow& row : rows) {
    const auto& notes = row.run.result().notes();
    const auto note = std::find_if(notes.begin(), notes.end(), [](const pb::Note& one) {
      return one.kind() == pb::Note::CHAT_TEMPLATE;
    });
    if (note == notes.end() || count++ > 0) continue;
    first = row.model;
    text = note->text();
  }
  if (count > 1) first += " and " + std::to_string(count - 1) + " more";
  return count > 0 ? first + ": " + text : "";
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

}  // namespace

const MainScore* Summary::Column::find(size_t row) const {
  const auto found = scores.find(row);
  return found == scores.end() ? nullptr : &found->second;
}

Summary::Summary(std::vector<SummaryRow> rows) : rows_(std::move(rows)) {
  for (size_t row = 0; row < rows_.size(); ++row) {
    if (rows_[row].run.state() != pb::JOB_STATE_DONE) continue;
    for (const MainScore& score : main_scores(rows_[row].run)) {
      column_for(score).scores[row] = score;
    }
  }
}

Summary::Column& Summary::column_for(const MainScore& score) {
  size_t namesakes = 0;
  for (Column& column : columns_) {
    if (column.first().key == score.key) return column;
    if (column.first().task.task() == score.task.task()) ++namesakes;
  }
  Column& added = columns_.emplace_back();
  added.name = score.task.task();
  if (namesakes > 0) added.name += " (" + std::to_string(namesakes + 1) + ")";
  return added;
}

std::vector<std::vector<std::string>> Summary::table() const {
  std::vector<std::vector<std::string>> cells = {{"Model"}};
  for (const Column& column : columns_) cells.front().push_back(column.name);
  cells.front().insert(cells.front().end(), {"votes", "Job", "State"});
  for (size_t i = 0; i < rows_.size(); ++i) {
    const SummaryRow& row = rows_[i];
    std::vector<std::string>& line = cells.emplace_back();
    line.push_back(row.model);
    for (const Column& column : columns_) {
      const MainScore* score = column.find(i);
      line.push_back(score != nullptr ? value_with_stderr(score->metric) : "");
    }
    line.insert(line.end(), {fewest_votes(row.run), row.run.job(), row.state});
  }
  return cells;
}

std::vector<std::string> Summary::legend() const {
  std::vector<std::string> lines;
  for (const Column& column : columns_) {
    const pb::TaskResult& task = column.first().task;
    const pb::Metric& metric = column.first().metric;
    std::string line = column.name + ": " + metric.name() + " ± standard error, " +
                       std::to_string(task.num_fewshot()) + "-shot, " +
                       std::to_string(wire::document_count(task)) + " of " +
                       std::to_string(task.documents()) +
                       (task.repeats() > 1 ? " documents" : " items");
    if (!column.first().settings.empty()) line += "; " + column.first().settings;
    if (task.reported()) line += "; reported by the submitter";
    if (metric.traits().lower_is_better()) line += "; lower is better";
    if (column.name != task.task()) {
      line += "; its items or settings differ, so it is not comparable with " + task.task();
    }
    lines.push_back(std::move(line));
  }
  for (std::string& note : notes()) lines.push_back(std::move(note));
  return lines;
}

// A note that several models share is given once.
std::vector<std::string> Summary::notes() const {
  std::vector<std::string> lines;
  if (std::string note = template_note(rows_); !note.empty()) lines.push_back(std::move(note));
  for (const Column& column : columns_) {
    std::set<std::string> given = {""};
    for (const auto& entry : column.scores) {
      const std::string note = wire::actionable_note(entry.second.task);
      if (!given.insert(note).second) continue;
      const auto count = std::ranges::count_if(column.scores, [&](const auto& other) {
        return wire::actionable_note(other.second.task) == note;
      });
      std::string line = column.name + " of " + rows_[entry.first].model;
      if (count > 1) line += " and " + std::to_string(count - 1) + " more";
      lines.push_back(line.append(": ").append(note));
    }
  }
  return lines;
}

Json Summary::json() const {
  Json out{{"columns", Json::array()}, {"models", Json::array()}};
  for (const Column& column : columns_) {
    const MainScore& score = column.first();
    out["columns"].push_back({{"name", column.name},
                              {"task", score.task.task()},
                              {"settings", score.settings},
                              {"reported", score.task.reported()},
                              {"higher_is_better", !score.metric.traits().lower_is_better()}});
  }
  for (size_t i = 0; i < rows_.size(); ++i) {
    Json scores = Json::object();
    for (const Column& column : columns_) {
      const MainScore* score = column.find(i);
      if (score == nullptr) continue;
      scores[column.name] = summary_score_json(*score);
      scores[column.name]["note"] = score->task.note();
      scores[column.name]["cut_texts"] = score->task.cut_texts();
      scores[column.name]["unfinished_thinking"] = score->task.unfinished_thinking();
    }
    Json row = summary_row_json(rows_[i]);
    row["scores"] = std::move(scores);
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
    text += csv_record(fields);
  }
  return text;
}

}  // namespace muster::results
