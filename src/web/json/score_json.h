#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/json.h"
#include "web/board/board.h"
#include "web/json/json_text.h"

namespace muster::web {

void add_interval(const std::optional<ScoreInterval>& interval, JsonText& text);
Json interval_json(const std::optional<ScoreInterval>& interval);
// `of`: how many are ranked.
void add_rank(const std::optional<eval::RankRange>& rank, int64_t of, JsonText& text);
Json rank_json(const std::optional<eval::RankRange>& rank, int64_t of);
// The expected value of a metric of a built-in task under random guessing; null if not known.
Json chance_json(const std::string& task, const pb::MetricTraits& traits);
// The score under each metric, as `muster run` has them. `task` is a task or group of the run.
Json scores_json(const pb::JobRow& run, const pb::TaskResult& task);
// The score under the task's main metric, with its notes; null if it has no metrics.
Json main_score_json(const pb::JobRow& run, const pb::TaskResult& task);
// The same over only the first documents. `marks` are those of the whole task. Null if there are
// none, or if the marks do not give the metric's value.
Json main_score_json(const pb::JobRow& run, const pb::TaskResult& task, const std::string& marks,
                     size_t documents);
// The score under one of the task's metrics, with its notes. Unless `values` is empty, it is the
// score of only the first documents, which have these values.
Json noted_score_json(const pb::JobRow& run, const pb::TaskResult& task, const pb::Metric& metric,
                      const std::string& marks = "", const std::vector<double>& values = {});
// The main score of a task that has metrics, with muster_acc beside it, for any visitor.
Json listed_score_json(const pb::JobRow& run, const pb::TaskResult& task);
// The main score of each requested group, and of each task that no such score includes. Empty for
// an upload, whose scores must not pass for its model's.
Json main_scores_json(const pb::JobRow& run);
// A finite number, or null.
Json finite(double value);

}  // namespace muster::web
