#pragma once

#include <string>
#include <string_view>

#include "base/json.h"

// Finds tasks by names that are not spelled exactly. Letter case, "-" and "_" do not count.
namespace muster::cli {

// Whether `text` contains `word`. A "*" at either end of the word changes nothing.
bool contains_loosely(std::string_view text, std::string_view word);

// The one name of a built-in task, or of the pinned lm-eval, that differs from `word` at most in
// letter case. Otherwise `word`. lm-eval's child does the same for the names of other sources.
std::string in_known_case(const std::string& word);

// The message for a word of --tasks that selects nothing, with the name that was probably meant.
// `listed` is the result of client::list_local_tasks(), or null if lm-eval's names are unknown.
std::string unknown_task_message(const std::string& word, const Json& listed);

}  // namespace muster::cli
