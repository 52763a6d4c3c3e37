#pragma once

#include <string>
#include <vector>

#include "results/summary/experiment_summary.h"

namespace muster::results {

// "exact_match (strict-match)"
std::string metric_in_words(const std::string& metric);

// As wire::score_number() with its sign, unless it rounds to 0.
std::string summary_change(double difference, bool is_share);
// "-6.9 to +1.9"
std::string summary_interval(const eval::Interval& interval, bool is_share);

// "46.8 to 91.1", of a score.
std::string summary_range(const eval::Interval& interval, bool is_share);

struct VerdictSentence {
  std::string text;
  Trend trend = Trend::kUnclear;
};
// A sentence for each model after the first. Many models share a sentence for each outcome.
std::vector<VerdictSentence> verdict_sentences(const ExperimentSummary& summary);

// The same on one line.
std::string verdict_text(const ExperimentSummary& summary);

}  // namespace muster::results
