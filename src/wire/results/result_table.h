#pragma once

#include <string>
#include <vector>

#include "wire/pb.h"
#include "wire/results/leading_metric.h"

namespace muster::wire {

// What a run came to, in the words that people read wherever it is told: lm-eval's columns, then
// our `votes` and `class`.
struct ResultTable {
  std::vector<std::vector<std::string>> rows;  // A metric each, behind the head.
  // The lines below the table; see result_notes().
  std::vector<std::string> legend;
  // lm-eval's second table, of the groups alone, with its head. Empty if no group has metrics.
  std::vector<std::vector<std::string>> group_rows;
};
ResultTable result_table(const pb::JobResult& result);

// "acc_norm (raw)", or "exact_match (strict-match)".
std::string metric_words(const pb::Metric& metric);
// "acc_norm (raw) 0.2500", or "exact_match (strict-match) 0.1200".
std::string to_words(const pb::Metric& metric);
// "acc 0.5000 to 0.5040; incomplete, 1 of 250 items failed (CAUSE)", by the main metric.
std::string incomplete_in_words(const pb::TaskResult& task, Lead lead = Lead::kScorer);

}  // namespace muster::wire
