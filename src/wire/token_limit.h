#pragma once

#include "base/json.h"
#include "eval/task_data.h"
#include "wire/pb.h"

// Which limit ends a generated text: the user's, else the model's max_new_tokens, else the task's.
// The pin of an accepted job has the model's limit only if that applies.
namespace muster::wire {

// Whether the user has set the limit.
bool has_own_token_limit(const pb::JobRequest& request);

// Writes the limit of an accepted job's model, if any, into a task's entry of `configs`.
void record_token_limit(const pb::ModelPin& model, Json& config);

// Whether the limit of a task that was just built is from the user, and so holds for thinking too.
bool user_sets_token_limit(const pb::JobRequest& request, const eval::TaskData& task);

}  // namespace muster::wire
