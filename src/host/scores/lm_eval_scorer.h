#pragma once

#include "host/lm_eval/task_process.h"
#include "host/scores/scorer.h"
#include "wire/pb.h"

namespace muster::host {

// Scores the tasks that lm-eval built for `job`, in one child process. It fails if another version
// of lm-eval built them. Both arguments must outlive the scorer.
Scorer lm_eval_scorer(const LmEvalSettings& settings, const pb::JobRow& job);

}  // namespace muster::host
