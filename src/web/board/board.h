#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <tuple>
#include <vector>

#include "eval/statistics/rank_range.h"
#include "results/score_interval.h"
#include "wire/pb.h"

namespace muster::web {

using results::interval_of;
using results::ScoreInterval;

// What is comparable: values of one metric of a task, with the same shots and settings.
struct ColumnKey {
  std::string task;    // Or a group.
  std::string metric;  // As in pb::Metric, with its filter.
  int32_t shots = 0;
  std::string settings;  // results::settings_id()

  auto operator<=>(const ColumnKey&) const = default;
};

// The interval's worse end, negated if lower is better, so that a larger result is always better.
inline double merit_of(const eval::Interval& interval, bool lower_is_better) {
  return lower_is_better ? -interval.high : interval.low;
}

// Weights, exactly, and the numbers they were computed in.
struct ModelKey {
  std::string name, commit, dtype;

  auto operator<=>(const ModelKey&) const = default;
};

// A value, with what one has to know of it.
struct Cell {
  std::string job;
  uint32_t run = 0;
  int64_t ended_ms = 0;  // Unix time.
  double value = 0;      // Finite.
  std::optional<double> stderr_value;
  std::optional<ScoreInterval> interval;
  int64_t items = 0, documents = 0, items_below = 0;
  uint32_t votes = 0, wanted = 0;
  std::vector<std::string> classes;
  std::string note;
  int64_t samples = 0;  // `items` counts each document once, and this each of its samples.
  std::shared_ptr<const std::vector<std::string>> notes;  // results::score_notes(). May be null.
  bool is_subset = false;

  // Of a part of the benchmark only: it is shown apart, and has no rank.
  [[nodiscard]] bool is_partial() const { return items < documents; }
};

// Whether the run's scores can be its model's. Those of an upload cannot, whatever its tasks are
// called, and neither can those of a model with options such as an adapter.
[[nodiscard]] bool is_of_plain_model(const pb::JobRow& run);

// Why the score of a task or group is in no column, as a sentence. Empty if it is in one.
[[nodiscard]] std::string why_not_ranked(const pb::JobRow& run, const pb::TaskResult& task);

// The scores of all models: of each the run with the most items, then the most votes, then the
// newest. Ranks are over a whole column, whatever is shown of it. Every change has a revision.
//
// A column's ranks cost O(n log n) once after each change of it. Of one thread at a time.
class Board {
 public:
  struct Row {
    ModelKey model;
    uint64_t parameters = 0;
    bool is_directory = false;
    std::map<ColumnKey, Cell> full, partial;  // `partial` has what `full` has not.
    std::string hub_name{};  // Of shared weights. It is not public; see accounts/hub_copies.h.

    // The name to show. That of a directory cannot pass for a Hub model's.
    [[nodiscard]] std::string label() const;
  };

  // A task or group that has scores here and is not built in.
  struct OtherTask {
    int64_t documents = 0;
    std::vector<std::string> children;  // Empty for a task.
  };

  explicit Board(uint64_t revision = 0) : revision_(revision) {}

  // Adds a finished run's tasks and groups, except those for which why_not_ranked() gives a reason.
  // Adding a run again changes nothing.
  void add(const pb::JobRow& row);
  [[nodiscard]] uint64_t revision() const { return revision_; }
  [[nodiscard]] const std::map<ModelKey, Row>& rows() const { return rows_; }
  // How many full values each column has.
  [[nodiscard]] const std::map<ColumnKey, int64_t>& columns() const { return columns_; }

  // The same, counting partial values too.
  [[nodiscard]] const std::map<ColumnKey, int64_t>& all_columns() const { return all_columns_; }
  [[nodiscard]] const std::map<std::string, OtherTask>& other_tasks() const { return other_tasks_; }
  // The group that contains a task or group, whether built in or not; empty if there is none.
  [[nodiscard]] std::string parent(const std::string& name) const;
  [[nodiscard]] bool is_group(const std::string& name) const;
  // The column's settings in words. Empty for the default ones, and for unknown ones.
  [[nodiscard]] std::string settings_label(const ColumnKey& column) const;
  // Those of the column's values, or the catalog's if it has none.
  [[nodiscard]] pb::MetricTraits traits(const ColumnKey& column) const;

  // Of a model in a column; none: it is not ranked there.
  std::optional<eval::RankRange> rank(const ColumnKey& column, const ModelKey& model);
  // Of a run's value, if that is the model's on the board.
  std::optional<eval::RankRange> rank(const ColumnKey& column, const pb::JobRow& row);
  // How many are.
  int64_t ranked(const ColumnKey& column);
  // The interval whose worse end is the best; none: no value there has one.
  std::optional<ScoreInterval> best(const ColumnKey& column);
  // Of how many columns the ranks are kept: of none that is not among columns().
  [[nodiscard]] size_t kept_ranks() const { return ranks_.size(); }

  // To rank columns while others look at them: those that have changed, each of them ranked anew,
  // and the ranks put in their place, as long as nothing was added.
  struct Ranks {
    std::map<ModelKey, eval::RankRange> ranges;
    std::optional<ScoreInterval> best;
  };
  [[nodiscard]] std::vector<ColumnKey> changed() const;
  [[nodiscard]] std::shared_ptr<const Ranks> ranks_of(const ColumnKey& column) const;
  void put(const ColumnKey& column, std::shared_ptr<const Ranks> ranks);

 private:
  const Ranks& ranks(const ColumnKey& column);
  void put(Row& row, const ColumnKey& column, Cell cell);
  // Returns the column's number of documents, which is the largest that any of its runs had. When
  // that grows, the values that were full become partial.
  int64_t grow_to(const ColumnKey& column, int64_t documents);

  uint64_t revision_ = 0;
  std::map<ModelKey, Row> rows_;
  std::map<ColumnKey, int64_t> columns_, all_columns_, documents_;
  std::map<std::string, OtherTask> other_tasks_;
  std::map<std::string, std::string> parents_;          // Of the children of `other_tasks_`.
  std::map<std::string, std::string> settings_labels_;  // By id.
  std::map<ColumnKey, pb::MetricTraits> traits_;
  // Of columns that have not changed since. Copies of the board share them.
  std::map<ColumnKey, std::shared_ptr<const Ranks>> ranks_;
};

}  // namespace muster::web
