// What muster must know to ask each model in its own way: which models have a template, and which
// tasks generate text.
#pragma once

#include <map>
#include <set>
#include <string>
#include <vector>

#include "cli/jobs/run_plan.h"

namespace muster::cli {

struct ModelForms {
  std::set<std::string> with_template;
  std::map<std::string, Error> unknown;  // Why these could not be looked up.
};

// For `plan.models`. It pins directories, and looks other models up on the Hub. A server of plain
// completions counts as a model without a template.
ModelForms look_up_forms(const RunPlan& plan);

// Moves the words of --tasks that generate text out of `words`. lm-eval on this machine is asked
// about those that are not built in. kUnsupported: a word also selects tasks of another kind.
Result<std::vector<std::string>> take_generating_words(const RunPlan& plan,
                                                       std::vector<std::string>& words);

}  // namespace muster::cli
