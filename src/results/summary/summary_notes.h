#pragma once

#include <span>
#include <string>
#include <vector>

#include "results/summary/experiment_summary.h"

namespace muster::results {

// The warnings of the runs and of their pairing, each once, for ExperimentSummary::warnings.
std::vector<std::string> summary_warnings(std::span<const ModelResult> models,
                                          std::span<const PairedTasks> pairs,
                                          const ExperimentSummary& summary);

// What the user asked for, such as "100 random questions each" and "chat template". The phrases are
// printable, and hold for all models. Where those differ, the summary has a warning.
std::vector<std::string> summary_settings(std::span<const ModelResult> models,
                                          const ExperimentSummary& summary);

// How a pool checked the answers, such as "2 machines agree on each answer". Empty without votes.
std::string cross_check_words(std::span<const ModelResult> models);

}  // namespace muster::results
