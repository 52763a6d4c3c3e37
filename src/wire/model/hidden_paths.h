#pragma once

#include <string>

#include "wire/pb.h"
#include "wire/visibility.h"

// Only a job's owner and operators may see where its model, tokenizer and adapter are stored.
namespace muster::wire {

bool may_see_paths(const JobViewer& viewer, const pb::JobRow& job);

// Replaces the model's directories in a message, such as a worker's error, with "./NAME".
std::string without_paths(std::string text, const pb::ModelPin& model);

// A run's message for others than its owner. It has no paths. If lm-eval on a coordinator handles
// texts that are for the owner, it also lacks the quoted error of a template or a library.
std::string public_message(std::string text, const pb::JobRow& run);

// Removes a directory's chat template, which only the coordinator of a running job needs. The two
// functions below do so for every viewer.
void drop_template_files(pb::JobRow& job);

// Replaces every directory in the row with "./NAME". This is the website's view.
void hide_paths(pb::JobRow& job);

// The row for a client of the pool. Where paths are hidden, model_label() and the name of a shared
// Hub model stay the same, and `path_digest` lets a user who knows the path find the job.
pb::JobRow row_for(const JobViewer& viewer, pb::JobRow job);

}  // namespace muster::wire
