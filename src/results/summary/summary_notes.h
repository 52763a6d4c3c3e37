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

// For ExperimentSummary::variations.
std::vector<std::string> summary_variations(std::span<const PairedTasks> pairs,
                                            const ExperimentSummary& summary);

// The metrics, and what the user asked for, such as "100 random questions each". With
// `shows_checks`, it also says how a pool checked the answers. It is printable.
std::string summary_caption(std::span<const ModelResult> models, const ExperimentSummary& summary,
                            bool shows_checks);

}  // namespace muster::results
