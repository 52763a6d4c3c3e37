#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "host/grading/grader.h"

// What a judge model is asked, and how its reply is read (docs/reference/answers.md).
namespace muster::host {

// The prompts for one rubric share their beginning. `rubric` may be empty.
//
// Each of the sample's texts is a JSON string on a line of its own. Brackets that could begin a
// chat template's token are escaped too, so no text can add a line or a turn.
std::string judge_prompt(const std::string& rubric, const Sample& sample);

// Whether the judge accepts the response. Absent unless the reply begins with a verdict that stands
// alone: a later one may be quoted from the response, and "No doubt" is none.
std::optional<bool> read_judge_verdict(std::string_view reply);

}  // namespace muster::host
