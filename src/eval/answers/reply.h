#pragma once

#include <string_view>

// Finds questions in the model's own answer (own_answer.h): the real one in other words, or an
// invented one.
namespace muster::eval::answers {

// The response without the question if it starts by repeating that.
// Empty if nothing else is there.
std::string_view without_echo(std::string_view question, std::string_view response);

// The text up to a further question that the model invents.
std::string_view without_run_on(std::string_view question, std::string_view text);

// Whether the reply reads like a question and not like its answer. For use without the question.
bool only_asks(std::string_view reply);

// Whether the reasoning goes on after `where`, and then breaks off.
bool is_unfinished_step(std::string_view reply, std::string_view where);

}  // namespace muster::eval::answers
