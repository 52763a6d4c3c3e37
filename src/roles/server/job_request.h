#pragma once

#include <string>

#include "base/result.h"
#include "wire/pb.h"

namespace muster::roles::server {

// Whether a job can be what is asked for, whoever asks: the tasks are known and each is named once,
// every number is one that means something, names and hashes are such. Who asks says himself which
// bytes he means of a directory alone: of a model of the Hub the pool looks them up. `muster run`
// refuses the same earlier, and in words nearer to its flags; another client may not.
//
// kUnsupported for a task that is not known, kInvalidArgument for anything else.
Status check_request(const pb::JobRequest& request);
// The same of what a model was pinned to, by a client (a directory) or by a coordinator (the Hub).
Status check_pin(const pb::ModelPin& pin);
// Whether a coordinator found a model on the Hub, and the one that was asked for by this name: else
// why it did not, or kFailed.
Status check_found(const std::string& model, const pb::Pinned& found);

// Whether a coordinator has to look something up on the Hub: the model, its tokenizer or adapter,
// or the data of a task.
bool needs_look_up(const pb::JobRequest& request);
// The request's `directory_pin`, with the features that its tasks need and without the generation
// defaults that do not apply to them.
[[nodiscard]] pb::ModelPin pin_for_tasks(const pb::JobRequest& request);
// kUnsupported if the job generates text and the model cannot.
Status check_generation(const pb::JobRequest& request, const pb::ModelPin& pin);
// The pin of a request after that look-up. Of a directory, only the options come from `found`.
Result<pb::ModelPin> pin_found(const pb::JobRequest& request, const pb::Pinned& found);
// Whether the pin has the dtype and the options of the request. Otherwise the scores would
// differ without a warning.
Status check_options_kept(const pb::JobRequest& request, const pb::ModelPin& pin);

}  // namespace muster::roles::server
