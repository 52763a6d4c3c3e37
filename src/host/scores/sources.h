#pragma once

#include <string>
#include <vector>

#include "base/json.h"
#include "eval/task_data.h"
#include "host/scores/response_set.h"

// Finds what a model saw before it answered, which a judge sees too.
namespace muster::host {

// One for each document of a task that only generates text. Few-shot examples are left out where
// they can be told from the rest.
std::vector<ResponseSet::Source> sources_of(const eval::TaskData& task);

// For a prompt without messages. The lines before its question, if it has that, are the context.
// `columns` are the user's, and the fields of `doc` are added to them.
ResponseSet::Source source_of_prompt(const std::string& prompt, const Json& doc, Json columns);

}  // namespace muster::host
