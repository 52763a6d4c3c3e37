// What --apply_chat_template auto must know: which models have a template, and which tasks generate
// text. Only those tasks are asked in each model's own way.
#pragma once

#include <set>
#include <string>
#include <vector>

#include "cli/jobs/run_plan.h"

namespace muster::cli {

// Those of `plan.models`. It pins directories, and looks other models up on the Hub.
Result<std::set<std::string>> models_with_template(const RunPlan& plan);

// Moves the words of --tasks that generate text out of `words`. lm-eval on this machine is asked
// about those that are not built in. kUnsupported: a word also selects tasks of another kind.
Result<std::vector<std::string>> take_generating_words(const RunPlan& plan,
                                                       std::vector<std::string>& words);

}  // namespace muster::cli
