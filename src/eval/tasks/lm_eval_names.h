#pragma once

#include <string>
#include <string_view>
#include <vector>

// The names of the pinned lm-eval's tasks, for programs that cannot ask lm-eval.
// tools/lm_eval_wheel.py extracts them before the build.
namespace muster::eval {

// The text in lower case, without '-', '_', '*' and spaces. Searches for tasks compare this form.
std::string loose_spelling(std::string_view text);

struct LmEvalName {
  std::string_view name;
  std::string_view kind;  // "task", "group" or "tag".
};

// The names whose loose spelling contains that of `word`, the shortest first.
std::vector<LmEvalName> search_lm_eval_names(std::string_view word);

}  // namespace muster::eval
