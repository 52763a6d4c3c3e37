#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "eval/tasks/task.h"

// Look-ups that treat built-in tasks and groups alike.
namespace muster::web {

// The built-in group that has this task or group as a child; empty if there is none.
std::string parent_of(const std::string& name);

// The built-in task of this name, or the first task of the group of this name. Null otherwise.
const eval::Task* first_task_of(const std::string& name);

// The metrics of a built-in task, or those that a built-in group aggregates.
std::vector<eval::Metric> catalog_metrics(const std::string& name);

// The number of documents of a built-in task or group; 0 for any other name.
int64_t catalog_documents(const std::string& name);

// The built-in task or group that `typed` most likely means, ignoring case; empty if none is close.
std::string nearest_catalog_name(const std::string& typed);

}  // namespace muster::web
