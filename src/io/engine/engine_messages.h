#pragma once

#include <string>
#include <vector>

#include "base/file.h"
#include "base/json.h"
#include "base/result.h"
#include "roles/role.h"

// The worker's side of the messages in docs/internals/engine-protocol.md.
namespace muster::io {

// Where the files of a pinned model are on this machine. `tokenizer` and `adapter` may be empty.
struct ModelFolders {
  Path model, tokenizer, adapter;
};

// The `load` message, without the fields that the worker's flags determine.
Json load_message(const pb::ModelPin& pin, const ModelFolders& folders);

// One element of a `score` message's items.
Json item_message(const roles::ScoreItem& item);
// Adds the item and its images to a `score` message, which may still be null.
void add_to_score_message(const roles::ScoreItem& item, Json& message);

// The scores in a `scores` message. kFailed unless it has one valid result for each request.
Result<roles::Scores> read_scores(const Json& message, const pb::ItemRequests& item);

// The error in a `failed` message. It can become a job's public failure reason, so the folders in
// its text are reduced to their last component.
Error read_failure(const Json& message, const ModelFolders& folders);

}  // namespace muster::io
