#pragma once

#include <cstddef>
#include <span>
#include <string>
#include <vector>

#include "eval/answers/reading.h"

namespace muster::host {

// A response whose verdict is known, with which a judge is tested.
struct JudgeControl {
  size_t problem = 0;
  std::string response;
  bool is_right = false;
};

// Two controls for each of up to 12 problems, which are spread over all: its own target, and the
// target of another problem that the rules tell apart from it. If there is none, the wrong one is a
// refusal. A judge with a constant verdict thus fails half of them.
//
// They depend only on the problems, so runs of the same questions share them.
std::vector<JudgeControl> judge_controls(std::span<const eval::answers::Problem> problems);

}  // namespace muster::host
