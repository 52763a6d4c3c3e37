#pragma once

#include "base/result.h"
#include "wire/pb.h"

// Adds the scores that are computed at the end of a job to what the pool knows of its votes. A
// coordinator does this for its own scores, and the server for a client's report.
namespace muster::wire {

// kDataLoss unless the scores are within a message's limits, all numbers are finite, and the groups
// form trees with parents first.
Status check_scores(const pb::JobResult& scores);
Status check_scores(const pb::ItemScores& scores);

// Later scores replace earlier ones.
void merge_scores(const pb::TaskResult& scores, pb::TaskResult& task);
void merge_scores(const pb::ItemScore& score, pb::ItemResult& item);
// `scores` begins with the task's first item.
void merge_scores(const pb::ItemScores& scores, pb::ItemChunk& chunk);

}  // namespace muster::wire
