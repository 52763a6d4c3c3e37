#pragma once

#include <optional>
#include <set>
#include <string>

#include "base/json.h"
#include "eval/statistics/interval.h"
#include "results/main_scores.h"
#include "results/ranking/ranking.h"
#include "wire/pb.h"

// A ranking as the viewer and the report show it.
namespace muster::results {

// Removes all tasks and groups except the named ones and their members.
void keep_named_tasks(std::set<std::string> names, pb::JobResult& result);

// {"low": ..., "high": ...}, or null.
Json bounds_json(const std::optional<eval::Interval>& interval);
// The same of a score's 95% interval. Null for a score with ungraded answers, which is only a lower
// bound.
Json score_bounds_json(const MainScore& score);

// An array of the schema RankedTask in docs/openapi.json. Without `with_differences`, each row has
// only its own run's figures.
Json ranked_tasks_json(const Ranking& ranking, bool with_differences);

}  // namespace muster::results
