#pragma once

#include "base/json.h"
#include "base/result.h"
#include "wire/pb.h"

// A coordinator never reads a researcher's directory. If the chat template is in one, the job
// carries excerpts of its files (pb::LmEvalOptions::template_files), and the coordinator's lm-eval
// reads those as it would read the Hub's. docs/internals/task-protocol.md describes them.
namespace muster::client {

// The excerpts by file name, under "tokenizer", "model" and "adapter" for each of these that is a
// directory. They have no path, and are equal for the checkpoints of one training. `request`
// selects the named template and the tokens.
//
// Fails with Cause::kNeedsClient if a file is damaged or too large, or if the template is inside a
// GGUF file that transformers expands. lm-eval on this machine then reads it, or says what is
// wrong.
Result<Json> read_template_files(const pb::ModelPin& model, const pb::JobRequest& request);

// Whether a tokenizer's or an adapter's directory has a chat template. False for an empty path.
bool folder_has_template(const std::string& path);

// The stored configuration of a task names a directory's template only by its hash, because other
// users can read it. This adds the text to `configs` if the run's directory still has it.
void add_own_chat_template(const pb::JobRow& run, Json& configs);

}  // namespace muster::client
