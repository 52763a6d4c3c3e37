// The labels, fields, tools and named scores of a stored task (results/task_parts.h). The caller
// must be allowed to read the task's texts.
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "results/summary/model_result.h"
#include "results/task_columns.h"
#include "web/items/stored_task.h"

namespace muster::web {

// `run` is done, and has the grading that is shown. There are no columns if the task has no parts.
// The user's columns in `names` come first. Errors are those of Archive and TaskColumnReader.
Result<results::TaskColumns> read_stored_parts(io::Archive& archive, const results::RunItems& run,
                                               const std::string& task, wire::Lead lead,
                                               const std::vector<std::string>& names = {});

// As results::read_model_columns(), for tasks of any size. A task that `may_read` refuses gets an
// obstacle in place of its parts.
Result<results::TaskColumns> read_stored_columns(
    io::Archive& archive, const results::ModelResult& model, const std::vector<std::string>& names,
    wire::Lead lead, const std::function<bool(const pb::TaskResult&)>& may_read);

// The schema TaskParts of docs/openapi.json.
Json parts_json(const results::TaskColumns& columns);

}  // namespace muster::web
