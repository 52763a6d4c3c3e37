#pragma once

#include <string>
#include <vector>

#include "base/json.h"
#include "web/json/item_json.h"
#include "web/json/job_json.h"
#include "web/verdicts/verdict_choice.h"

// What the parameter `verdict` changes in replies and adds to them. Without it, the add_ functions
// change nothing.
namespace muster::web {

// `row` is the item's item_row_json().
void add_verdict_to_row(const VerdictChoice& choice, const TaskOutline& task, const ItemView& item,
                        Json& row);

// `json` is the item's item_json().
void add_verdict_to_item(const VerdictChoice& choice, const TaskOutline& task, const ItemView& item,
                         Json& json);

// `json` is the run's job_detail_json(), with its ranks and `is_readable`.
void add_verdict_to_run(const VerdictChoice& choice, const pb::JobRow& run,
                        const RunGradings& gradings, const std::vector<TaskItems>& tasks,
                        Json& json);

}  // namespace muster::web
