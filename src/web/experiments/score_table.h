#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <tuple>
#include <vector>

#include "base/json.h"
#include "muster/v1/pages.pb.h"
#include "results/main_scores.h"
#include "wire/pb.h"
#include "wire/results/leading_metric.h"

namespace muster::web {

// Finished runs by "JOB.RUN". It points into the argument of index_runs().
using RunsByName = std::map<std::string, const pb::JobRow*>;
RunsByName index_runs(std::span<const pb::JobRow> runs);

// Null if the run was not submitted, has been removed or is not among `runs`.
const pb::JobRow* find_indexed_run(const RunsByName& runs, const pb::ExperimentRun& run);

// The columns and cells of a table of scores, whose rows the caller chooses. A column holds only
// scores that measure the same.
class ScoreTable {
 public:
  ScoreTable(size_t max_columns, wire::Lead lead) : max_columns_(max_columns), lead_(lead) {}

  // Gives each KL divergence in the experiment the first run on the same texts as its baseline. Add
  // the latest experiment first, and all before the cells. `runs` must outlive the table.
  void add_baselines(const pb::Experiment& experiment, const RunsByName& runs);

  // A CheckpointCell for each of the run's outermost tasks and groups that has a column or gets
  // one.
  std::vector<Json> cells_of(const pb::JobRow& run);

  [[nodiscard]] bool has_column(const std::string& key) const {
    return column_by_key_.contains(key);
  }
  [[nodiscard]] const Json& columns() const { return columns_; }  // As CheckpointColumn.
  [[nodiscard]] bool is_complete() const { return is_complete_; }

 private:
  using RunTaskKey = std::tuple<std::string, uint32_t, std::string>;  // Job, run and task.

  std::optional<size_t> column_of(const pb::JobRow& run, const results::MainScore& score);

  size_t max_columns_;
  wire::Lead lead_;
  Json columns_ = Json::array();
  std::map<std::string, size_t> column_by_key_;
  std::map<RunTaskKey, const pb::JobRow*> baselines_;
  bool is_complete_ = true;
};

// model_json() with a directory's label as its path was typed, unless hide_path() has removed that.
Json labelled_model_json(const pb::ModelPin& model);

}  // namespace muster::web
