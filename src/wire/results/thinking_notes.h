#pragma once

#include <string>

#include "eval/task_data.h"
#include "wire/pb.h"
#include "wire/results/task_answers.h"

namespace muster::wire {

// Counts the texts of one task that never finished thinking, and adds notes where thinking is
// mistaken for the answer. A chat task also gets its thinking_mode(). It reads the texts that have
// no end of thinking.
void add_thinking(const pb::JobRow& row, const eval::TaskData& task, const TaskAnswers& answers,
                  pb::TaskResult& out);

// Such as "off" or "on, at high effort". Empty unless it is a chat task that has recorded it.
std::string thinking_mode(const pb::TaskResult& task);

// Whether thinking_mode() says that the model thought.
bool has_thought(const pb::TaskResult& task);

// Whether its model thought unexpectedly. `muster run` then replaces the job, so its scores do not
// stand for the model.
bool lacked_room_to_think(const pb::JobRow& run);
inline constexpr const char* kLackedRoomToThink = "The model had no room to think.";

// What follows the model's name if it thought on this task, and otherwise nothing. It is empty for
// a chat task, whose protocol_lines() say that.
std::string thinking_in_words(const pb::TaskResult& task);

}  // namespace muster::wire
