#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/json.h"
#include "host/grading/grader.h"
#include "host/judge/judge_model.h"

// What a judge model is asked, and how its reply is read (docs/reference/answers.md#the-judge).
namespace muster::host {

// The user's message about one response. `rubric` may be empty. `shown` is what the model saw, as
// in ResponseSet::Source; if it is empty, the problem's question stands for it.
//
// Each text is as it was written. One with several lines has "> " before each, so that no text can
// add a line of the prompt's own. With `shows_images`, the markers of what the model saw stay. All
// others become a label.
std::string judge_question(const std::string& rubric, const Json& shown, const Sample& sample,
                           bool shows_images = false);

// The messages of the examples, followed by `question`. All chats of one kind share their examples.
Json judge_chat(bool has_rubric, std::string question);

// Writes the first character of each of these tokens as \uXXXX in the users' messages, so that no
// text can end a turn. Without tokens, it does so for the shapes that well-known templates use,
// such as <|im_end|>, <end_of_turn> and [INST]. Takes time in proportion to the texts' length.
void escape_chat_tokens(std::vector<JudgeChat>& chats, const std::vector<std::string>& tokens);

// Whether the judge accepts the response. Absent unless the reply begins with a verdict that stands
// alone: a later one may be quoted from the response, and "No doubt" is none. Also absent if the
// judge changes its mind, as in "Yes. Wait, the final verdict is No."
std::optional<bool> read_judge_verdict(std::string_view reply);

}  // namespace muster::host
