// The metrics that only some kinds of files have, and that are no mean of a value per text.
#pragma once

#include <optional>
#include <span>

#include "host/scores/response_set.h"
#include "host/scores/scorer.h"

namespace muster::host {

// Macro F1 for labels, or the share of valid replies for JSON. `readings` are the rules' readings
// of the set's texts.
std::optional<pb::Metric> metric_of_kind(const ResponseSet& set,
                                         std::span<const eval::answers::Reading> readings);

// Adds macro F1 by the main metric's picks, if the task is a file whose choices are labels.
void add_macro_f1_of_picks(const AnsweredTask& answered, pb::TaskResult& result);

}  // namespace muster::host
