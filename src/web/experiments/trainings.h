#pragma once

#include <cstddef>
#include <set>
#include <string>
#include <utility>

#include "base/json.h"
#include "muster/v1/pages.pb.h"
#include "results/step_series.h"
#include "web/experiments/score_table.h"
#include "wire/pb.h"

namespace muster::web {

// Scores over training steps, under the names of their trainings. A curve is left out if earlier
// ones have all its runs, or if its score has no column in the table.
class Trainings {
 public:
  // `table` has all its cells, and must outlive the object.
  explicit Trainings(const ScoreTable& table) : table_(table) {}

  // The curves of one experiment. It names their checkpoints itself: two trainings may use the same
  // folder, or share their first checkpoint's run.
  void add(const pb::Experiment& experiment, const RunsByName& runs);
  // A curve that no experiment names.
  void add(const results::StepSeries& series) { add(series, ""); }

  [[nodiscard]] const Json& json() const { return curves_; }  // An array of Training.

 private:
  void add(const results::StepSeries& series, const std::string& name);

  const ScoreTable& table_;
  Json curves_ = Json::array();
  std::set<std::pair<std::string, std::string>> plotted_;  // A job, and a score's key.
  size_t copied_runs_ = 0;
};

}  // namespace muster::web
