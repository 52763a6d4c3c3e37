#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "base/json.h"
#include "eval/statistics/interval.h"
#include "results/ranking/ranking.h"

// Describes the figures of a ranked task. The terminal, the plot, the JSON and the page print these
// columns, and need not know what they measure.
namespace muster::results {

struct RankingColumn {
  enum class Role : uint8_t {
    kLevel,     // How good a run is.
    kDistance,  // How far it is from the baseline. Views plot it, with its interval.
    kDetail,    // A narrow view may omit it.
  };
  enum class Format : uint8_t { kScore, kSigned, kNats, kShare };
  struct Cell {
    std::optional<double> value;
    std::optional<eval::Interval> interval{};  // At 95%.
    bool is_lower_bound = false;
  };

  std::string key, title;
  std::string long_title;  // Where there is room.
  std::string help;        // A sentence, or empty.
  Role role = Role::kDetail;
  Format format = Format::kScore;
  std::vector<Cell> cells{};  // One per row of the task.

  [[nodiscard]] std::string number(double value) const;
  [[nodiscard]] std::string text(const Cell& cell) const;  // Empty without a value.
  [[nodiscard]] std::string interval_text(const Cell& cell) const;
  [[nodiscard]] bool has_values() const;
};

struct RankingColumns {
  std::string measure;  // Such as "acc". It is printable.
  std::string extent;   // What the baseline answered, such as "100 items".
  bool has_sizes = false;
  // Exactly one is a level, and one a distance. A detail without any value is left out.
  std::vector<RankingColumn> columns{};

  [[nodiscard]] const RankingColumn& of_role(RankingColumn::Role role) const;
  // The keys `measure`, `extent` and `columns` of the schema RankedTask in docs/openapi.json.
  [[nodiscard]] Json json() const;
};

// Without `with_differences`, a task that is ranked by its score has only each run's own figures.
RankingColumns ranking_columns(const Ranking& ranking, const Ranking::Task& task,
                               bool with_differences = true);

// {"low": ..., "high": ...}, or null.
Json bounds_json(const std::optional<eval::Interval>& interval);

// A score's 95% interval. None for a score with ungraded answers, which is only a lower bound.
std::optional<eval::Interval> score_bounds(const MainScore& score);

}  // namespace muster::results
