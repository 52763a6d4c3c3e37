#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <vector>

#include "base/result.h"
#include "client/pool_client.h"
#include "wire/results/gradings.h"

// Stores and reads the gradings of runs.
namespace muster::client {

// For each run, those that this user may see.
Result<std::vector<wire::Gradings>> list_gradings(PoolClient& pool,
                                                  std::span<const pb::JobRow> runs);

// Overlays the grading that wire::choose_grading() selects.
Status show_grading(PoolClient& pool, pb::JobRow& run, const std::string& name = "");

// Overlays the stored grading `id` on a chunk. An empty id changes nothing.
Status add_kept_grades(PoolClient& pool, const std::string& job, uint32_t run,
                       const std::string& id, pb::ItemChunk& chunk);

// Like PoolClient::answers(), with the grading that is overlaid on `task`.
Result<pb::ItemChunk> graded_answers(PoolClient& pool, const pb::JobRow& run,
                                     const pb::TaskResult& task, uint32_t item);

// `grades` has all items of each task of the grading. kPermission: the run is another user's.
// kUnsupported: the run takes no further grading.
Status keep_grading(PoolClient& pool, const pb::JobRow& run, const pb::Grading& grading,
                    const std::vector<pb::ItemScores>& grades);

// Lets the job's own verdicts lead again. All gradings stay.
Status end_grading_lead(PoolClient& pool, const pb::JobRow& run);

// Makes the server remove `judge_job` together with the run. It fails like keep_grading().
Status link_judge_job(PoolClient& pool, const pb::JobRow& run, const std::string& judge_job);

}  // namespace muster::client
