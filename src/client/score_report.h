#pragma once

#include <cstdint>
#include <string>

#include "base/result.h"
#include "client/local_tasks.h"
#include "client/pool_client.h"
#include "host/lm_eval/task_process.h"
#include "host/scores/score_report.h"

// Attaches scores that were computed on this machine to a finished upload.
namespace muster::client {

// Run 0 is the latest.
Status report_scores(PoolClient& pool, const std::string& job, uint32_t run,
                     host::ScoreReport report);

// Has lm-eval score the run's answers, as score_local_tasks() describes.
Result<ScoredRun> score_and_report(PoolClient& pool, const host::LmEvalSettings& lm_eval,
                                   const pb::JobRow& row);

}  // namespace muster::client
