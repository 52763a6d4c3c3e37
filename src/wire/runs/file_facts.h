// What a request says about the user's files that its tasks were read from.
#pragma once

#include <span>
#include <string_view>

#include "eval/task_data.h"
#include "wire/pb.h"

namespace muster::wire {

// Replaces `request.files` by those of the tasks that have TaskData::file.
void set_file_facts(std::span<const eval::TaskData> tasks, pb::JobRequest& request);

// Whether the job's tasks are a user's files. No job mixes those with other tasks.
inline bool has_files(const pb::JobRequest& request) { return !request.files().empty(); }

// All fields have their defaults if the task is no file, or if an older client has submitted it.
const pb::FileFacts& file_facts(const pb::JobRequest& request, std::string_view task);

// Whether the task generates text, and its model got the form that muster chooses for one without a
// template. For a benchmark, that is its plain prompt.
bool is_asked_plainly(const pb::JobRow& run, const pb::TaskResult& task);

}  // namespace muster::wire
