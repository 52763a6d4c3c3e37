// What a request says about the user's files that its tasks were read from.
#pragma once

#include <span>
#include <string_view>

#include "eval/task_data.h"
#include "wire/pb.h"

namespace muster::wire {

// Replaces `request.files` by those of the tasks that have TaskData::file.
void set_file_facts(std::span<const eval::TaskData> tasks, pb::JobRequest& request);

// All fields have their defaults if the task is no file, or if an older client has submitted it.
const pb::FileFacts& file_facts(const pb::JobRequest& request, std::string_view task);

// Whether the task generates text, and its model got what --apply_chat_template auto gives one
// without a template. The job of a built-in task is then the same as without that flag.
bool is_asked_plainly(const pb::JobRow& run, const pb::TaskResult& task);

}  // namespace muster::wire
