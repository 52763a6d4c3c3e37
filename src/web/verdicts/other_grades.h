#pragma once

#include "base/json.h"
#include "io/database/jobs/archive.h"
#include "web/json/item_json.h"
#include "web/verdicts/verdict_choice.h"

namespace muster::web {

// An item's grades by the gradings that its run does not show, as the schema Grade. They have
// answers and reasons unless the item's text is private. Errors are those of Archive.
Result<Json> other_grades_json(io::Archive& archive, const pb::JobRow& run,
                               const RunGradings& gradings, const ItemView& item);

}  // namespace muster::web
