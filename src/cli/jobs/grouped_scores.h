#pragma once

#include <string>
#include <vector>

#include "base/json.h"
#include "base/result.h"
#include "client/pool_client.h"
#include "client/scored_responses.h"
#include "results/ranking/summary.h"
#include "wire/results/leading_metric.h"

// The scores of --group_by.
namespace muster::cli {

// The results file's `muster.group_by` for the ended runs of one model, or null if no task has a
// score. `item_scores` are as in write_job_files(). It reads all items and answers of the files.
//
// kNotFound: no task has one of the columns. kUnsupported: one has too many values.
Result<Json> read_grouped_scores(client::PoolClient& pool, const std::vector<pb::JobRow>& runs,
                                 const std::vector<pb::ItemScores>& item_scores,
                                 const std::vector<std::string>& columns, wire::Lead lead);

// The same for a file that `muster score` has graded. It adds the scores to `grouped`.
Status add_grouped_scores(const client::ScoredResponses& scored,
                          const std::vector<std::string>& columns, Json& grouped);

// A table for each task, column and metric, each after an empty line and with its notes.
std::string grouped_scores_text(const Json& grouped);
// The same with a further column for the model.
std::string grouped_summary_text(const std::vector<results::SummaryRow>& models);

}  // namespace muster::cli
