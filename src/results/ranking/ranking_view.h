#pragma once

#include <set>
#include <string>

#include "base/json.h"
#include "results/ranking/ranking.h"
#include "wire/pb.h"

// A ranking as the viewer and the report show it.
namespace muster::results {

// Removes all tasks and groups except the named ones and their members.
void keep_named_tasks(std::set<std::string> names, pb::JobResult& result);

// An array of the schema RankedTask in docs/openapi.json. `with_differences` is as in
// ranking_columns().
Json ranked_tasks_json(const Ranking& ranking, bool with_differences);

}  // namespace muster::results
