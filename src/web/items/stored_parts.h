// The labels, fields, tools and named scores of a stored task (results/task_parts.h). The caller
// must be allowed to read the task's texts.
#pragma once

#include <string>

#include "results/task_columns.h"
#include "web/items/stored_task.h"

namespace muster::web {

// `run` is done, and has the grading that is shown. There are no columns if the task has no parts.
// kUnsupported: the task is too large. Other errors are those of Archive.
Result<results::TaskColumns> read_stored_parts(io::Archive& archive, const pb::JobRow& run,
                                               const std::string& task, wire::Lead lead);

// The schema TaskParts of docs/openapi.json.
Json parts_json(const results::TaskColumns& columns);

}  // namespace muster::web
