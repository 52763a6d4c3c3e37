#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string_view>
#include <vector>

#include "eval/task_data.h"
#include "served/chat/chat_request.h"
#include "wire/pb.h"

// Fits the tasks' token limits to what a server takes.
namespace muster::served {

// The highest limit that a server takes, after it has refused `refused`.
// Servers word this in many ways, and their texts have other numbers too. A number in `error`
// therefore counts only if `takes`, which sends the same prompt with another limit, confirms it: as
// the maximum, as the first value above that, or as the length of the context. None if no number
// does. With `depends_on_prompt`, the result leaves room for longer prompts.
std::optional<uint32_t> find_stated_limit(std::string_view error, uint32_t refused,
                                          bool depends_on_prompt,
                                          const std::function<bool(uint32_t)>& takes);

// vLLM and SGLang refuse a token limit for which their context has no room. This lowers that of the
// chat tasks, equally for every prompt, so that a subset asks what the full run asks.
void fit_chat_tasks(Dialect dialect, int64_t context_length, std::vector<eval::TaskData>& tasks);
// The limit of the chat tasks on this server, which a model that thinks gets for any task.
uint32_t thinking_limit(Dialect dialect, int64_t context_length);
// Raises the lower limits that the user has not set to it. Returns whether there were any.
bool make_room_for_thinking(const pb::JobRequest& request, uint32_t limit,
                            std::vector<eval::TaskData>& tasks);
// Lowers any other limit to the same value, with a note, if a prompt fits only beside that.
void fit_token_limits(int64_t context_length, std::vector<eval::TaskData>& tasks);
// Lowers each limit above the result of find_stated_limit(), with a note.
void fit_stated_limit(uint32_t limit, std::vector<eval::TaskData>& tasks);

}  // namespace muster::served
