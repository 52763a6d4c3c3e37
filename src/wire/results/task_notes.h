#pragma once

#include <string>
#include <vector>

#include "wire/pb.h"

namespace muster::wire {

// The notes on a task's cut prompts and cut texts, separated by "; ". Empty if nothing was cut.
std::string note_on_cuts(const pb::TaskResult& task);

// The task's note without the gp-IRT estimates that its options rule out, as --limit does.
std::string actionable_note(const pb::TaskResult& task);

// The last of result_notes() if a task has that metric.
inline constexpr char kAboutScorerMetric[] =
    "muster_acc is muster's own metric, not lm-eval's. The scorer named beside it finds the answer "
    "in a text of any form.";

// The lines below a results table: what the researcher can act on.
std::vector<std::string> result_notes(const pb::JobResult& result);

// The lines that `muster why` adds: each task's tolerance and whole note, and the numeric classes.
std::vector<std::string> result_details(const pb::JobResult& result);

}  // namespace muster::wire
