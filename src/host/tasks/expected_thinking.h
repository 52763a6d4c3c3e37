// Decides which requests await a model's thinking, and how much room it gets
// (docs/reference/chat.md#thinking).
#pragma once

#include "eval/task_data.h"
#include "wire/pb.h"

namespace muster::host {

// Gives the task's requests the user's think_end_token. With TaskData::thinking, it also finds the
// marker itself, and a text that thinks gets the token limit of the chat tasks unless the user has
// set one. Requests stay as they are if nothing suggests that the model can think.
void expect_thinking(const pb::JobRequest& request, eval::TaskData& task);

}  // namespace muster::host
