#pragma once

#include <set>
#include <string>
#include <vector>

#include "wire/pb.h"
#include "wire/results/leading_metric.h"

namespace muster::cli {

// Chooses the lines that announce one job's scores before its table is printed.
//
// The tasks and groups that the user named always get a line, as do incomplete ones. The others
// get one only in a small job of a single model. A job has at most kMaxScoreLines of these, and a
// large job of a single model also has a line for each tenth of its tasks.
//
// Provisional scores have as many lines again, for the outermost groups and tasks.
class EarlyScores {
 public:
  static constexpr int kMaxScoreLines = 64;

  // The lines that earlier calls have not returned. Not yet printable().
  std::vector<std::string> take(const pb::JobRow& row, bool is_one_model,
                                wire::Lead lead = wire::Lead::kScorer);

 private:
  void add_provisional(const pb::JobRow& row, wire::Lead lead, std::vector<std::string>& lines);

  int scored_tasks_ = 0, answered_tasks_ = 0;
  std::set<std::string> shown_, shown_provisional_;
};

}  // namespace muster::cli
