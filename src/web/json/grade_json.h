#pragma once

#include "base/json.h"
#include "web/json/item_json.h"

// The grades of generated texts (wire/results/grades.h), as the API gives them.
namespace muster::web {

// The number of the task's texts with each cause, and the metric that decided them.
Json misses_json(const pb::TaskResult& task);

// Null if the item has no grade. The answer, the reason, the program and the marked text are left
// out if the item's text is private. Unless `whole`, there is no program and the text is an
// excerpt.
Json grade_json(const ItemView& item, bool whole);

}  // namespace muster::web
