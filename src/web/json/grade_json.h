#pragma once

#include "base/json.h"
#include "web/json/item_json.h"
#include "wire/results/leading_metric.h"

// The grades of generated texts (wire/results/grades.h), as the API gives them.
namespace muster::web {

// The number of the task's texts with each cause, and the metric that decided them.
Json misses_json(const pb::TaskResult& task);

// Null if the item has no grade. The answer, the reason, the program and the marked text are left
// out if the item's text is private. Unless `whole`, there is no program and the text is an
// excerpt.
Json grade_json(const ItemView& item, bool whole);

// About two lines of a generated text, with the part that `lead` read. Null if the item is not
// settled or is private.
Json listed_text_json(const ItemView& item, wire::Lead lead);

// A generated text as one side of a comparison: at most 3,500 bytes around its answer, the last
// 2,000 bytes of its thinking, and its grade. Null if the item is not settled or is private.
Json compared_text_json(const ItemView& item);

// Where the item has a searched phrase, with an excerpt in which that is marked. The generated
// text is preferred. Null if no text that is shown has it.
Json match_json(const ItemView& item, const std::string& phrase);

// Adds `credit` and `credit_text`, unless the score reads as right or wrong.
void add_credit(double score, bool is_share, Json& answer);

}  // namespace muster::web
