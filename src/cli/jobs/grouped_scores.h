#pragma once

#include <string>
#include <vector>

#include "base/json.h"
#include "base/result.h"
#include "client/pool_client.h"
#include "client/scored_responses.h"
#include "results/ranking/summary.h"
#include "results/task_columns.h"
#include "wire/results/leading_metric.h"

// The scores of --group_by, and those of labels, fields and tools.
namespace muster::cli {

// The columns of the ended runs of one model. `item_scores` are as in write_job_files(). It reads
// all items and answers of the files.
//
// kNotFound: no task has one of the columns. kUnsupported: one has too many values.
Result<results::TaskColumns> read_run_columns(client::PoolClient& pool,
                                              const std::vector<pb::JobRow>& runs,
                                              const std::vector<pb::ItemScores>& item_scores,
                                              const std::vector<std::string>& names,
                                              wire::Lead lead);

// The same for a file that `muster score` has graded. Their task is `title`.
Result<results::TaskColumns> read_scored_columns(const client::ScoredResponses& scored,
                                                 const std::string& title,
                                                 const std::vector<std::string>& names);

// `grouped` is as from results::task_columns_json().
// A table for each task, column and metric, each after an empty line and with its notes.
std::string grouped_scores_text(const Json& grouped);
// The same with a further column for the model.
std::string grouped_summary_text(const std::vector<results::SummaryRow>& models);

}  // namespace muster::cli
