#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "host/scores/scorer.h"

namespace muster::host {

// Replaces each metric by avg@K and, if its values are 0 or 1, by pass@k and maj@K. Standard errors
// are over documents. Every document must have `repeats` consecutive samples.
void derive_repeat_metrics(uint32_t repeats, TaskScores& task);

// The names that derive_repeat_metrics() may give to the metric `key`, with the average first.
std::vector<std::string> repeat_metric_keys(const std::string& key, uint32_t repeats);

}  // namespace muster::host
