// Finds the part of a response that the model has written as its answer. Every rule, and chrF,
// reads only that part.
#pragma once

#include <string_view>

#include "eval/answers/reading.h"

namespace muster::eval::answers {

struct OwnAnswer {
  std::string_view text;      // A part of the response. It may be blank.
  bool follows_copy = false;  // The response begins with a copy of its prompt.
  bool invents_turn = false;  // It goes on with a further turn of the chat.
};

// Leaves out a copy of the prompt, the thinking, and whatever follows an end token or an invented
// turn. The special tokens of the chat's format may have been removed. What a target has too, such
// as the turns of a dialogue, stays.
OwnAnswer own_answer(const Problem& problem, std::string_view response);

}  // namespace muster::eval::answers
