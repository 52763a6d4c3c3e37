#pragma once

#include <cstddef>
#include <map>
#include <string>
#include <vector>

#include "base/json.h"
#include "results/main_scores.h"
#include "wire/pb.h"

namespace muster::results {

// One model of a summary.
struct SummaryRow {
  std::string model;         // As typed, with its revision.
  std::string state;         // That of the job, or "not submitted".
  std::string reason;        // Why it has no scores.
  std::string results_file;  // Empty: none was written.
  pb::JobRow run;            // Empty: no job was accepted.
  Json grouped{};            // The results file's `muster.group_by`, or null.
  Json variant{};            // The values of --vary by key, or null.
  // The runs that `run` joins, if there are several. Their settings may differ.
  std::vector<pb::JobRow> parts{};

  // The model, and its variant if it has one.
  [[nodiscard]] std::string label() const;
};

// The leading scores of several runs, with a row per model and a column per task or group. A task's
// other metrics follow as columns such as "TASK exact_match". Scores that are not comparable (see
// MainScore::key) share a column only if they differ_only_in_form(). A run that failed or was
// cancelled contributes only its complete, final scores.
class Summary {
 public:
  explicit Summary(std::vector<SummaryRow> rows, wire::Lead lead = wire::Lead::kScorer);

  [[nodiscard]] const std::vector<SummaryRow>& rows() const { return rows_; }
  // The cells for a terminal, beginning with the header. Beyond 256 columns, the table has a column
  // per model instead.
  [[nodiscard]] std::vector<std::vector<std::string>> table() const;
  // The lines below that table: what each column holds, and what it lacks. Not yet printable().
  [[nodiscard]] std::vector<std::string> legend() const;
  // The runs' notes. One that several share is given once.
  [[nodiscard]] std::vector<std::string> notes() const;
  // docs/reference/result-files.md describes both formats.
  [[nodiscard]] Json json() const;
  [[nodiscard]] std::string csv() const;

 private:
  struct Column {
    std::string name;        // The task, followed by " (2)" and so on if it has several columns.
    std::string first_name;  // The same without that number.
    std::string json_key;    // Empty for the task's own column.
    std::map<size_t, MainScore> scores;  // By row; never empty.

    [[nodiscard]] const MainScore& first() const { return scores.begin()->second; }
    [[nodiscard]] const MainScore* find(size_t row) const;
    [[nodiscard]] bool admits(const MainScore& score) const;
    [[nodiscard]] bool has_several_forms() const;
    [[nodiscard]] const std::string& settings() const;  // Those of all its scores.
  };
  Column& column_for(const MainScore& score, const std::string& json_key);
  // Without those that repeat a task's own column.
  [[nodiscard]] std::vector<const Column*> shown_columns() const;

  std::vector<SummaryRow> rows_;
  std::vector<Column> columns_;
  std::map<std::string, std::vector<size_t>> columns_by_task_;
};

}  // namespace muster::results
