#pragma once

#include <functional>
#include <string>

#include "base/result.h"
#include "client/pool_client.h"
#include "client/scored_responses.h"

namespace muster::cli {

// Passes each complete multiple-choice task of an ended run to `take`, with the model's picks as
// its texts and their stored verdicts. `only` is a task or group, or empty for all. Returns whether
// there was any such task. With `is_for_json`, a pick that is a letter lacks its text.
Result<bool> read_scored_choices(client::PoolClient& pool, const pb::JobRow& row,
                                 const std::string& only, bool is_for_json,
                                 const std::function<void(const client::ScoredResponses&)>& take);

// Prints a JSON line for each answer of an ended run, with its stored verdict. `only` is as above.
Status print_answer_rows(client::PoolClient& pool, const pb::JobRow& row, const std::string& only);

}  // namespace muster::cli
