#pragma once

#include <vector>

#include "base/json.h"
#include "base/result.h"
#include "client/pool_client.h"
#include "results/results_file.h"
#include "wire/pb.h"

// Reports the ended runs of one model and one command as one. There is at least one run, and no
// two have a task in common.
namespace muster::cli {

// kFailed if the model's files changed between the submissions.
Status check_same_model(const std::vector<pb::JobRow>& runs);

// Whether any task of the runs has a score, complete or not. `runs` may be empty.
bool has_scores(const std::vector<pb::JobRow>& runs);

// The first run with the tasks of all. It is done only if all are.
pb::JobRow joined_run(const std::vector<pb::JobRow>& runs);

// The content of their results file. If there are several runs, `muster.jobs` lists them.
Json joined_results(client::PoolClient& pool, const std::vector<pb::JobRow>& runs,
                    const results::TypedNames& names);

}  // namespace muster::cli
