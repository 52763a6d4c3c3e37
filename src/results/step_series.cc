#include "results/step_series.h"

#include <utility>

#include "base/digest.h"
#include "eval/tasks/task_group.h"
#include "wire/model/model_label.h"
#include "wire/results/thinking_notes.h"
#include "wire/route.h"

namespace muster::results {
namespace {

std::string series_id(const pb::JobRow& run, const CheckpointStep& step, const MainScore& score) {
  constexpr size_t kSeriesIdDigits = 16;
  const pb::ModelPin& model = run.model();
  const std::string path = wire::checkpoint_path(model.path());
  Hasher hasher;
  hasher.add_field(path.empty() ? model.name() : "");
  hasher.add_field(path.empty() && !wire::route_of(run).is_upload() ? "" : run.researcher());
  // A folder that has a revision is a Hub model that was sent with --share_weights.
  hasher.add_field(model.revision().empty() ? path.substr(0, path.rfind('/') + 1) : path);
  hasher.add_field(step.pattern);
  hasher.add_field(model.dtype());
  hasher.add_field(model.options().SerializeAsString());
  hasher.add_field(score.key);
  return hasher.finish_sha256().hex().substr(0, kSeriesIdDigits);
}

}  // namespace

std::vector<StepSeries> step_series(const std::vector<pb::JobRow>& anchors,
                                    const std::vector<pb::JobRow>& others) {
  std::vector<StepSeries> all;
  std::map<std::string, size_t> index_by_id;
  const auto add = [&](const pb::JobRow& run, bool is_anchor) {
    const auto step = find_step(run);
    if (!step || run.state() != pb::JOB_STATE_DONE || wire::lacked_room_to_think(run)) return;
    std::vector<MainScore> scores = main_scores(run);
    for (MainScore& score : scorer_scores(run)) scores.push_back(std::move(score));
    for (MainScore& score : scores) {
      // An upload must not pass for a built-in task. Reported scores are labelled as such.
      const bool is_own_file = wire::route_of(run.request(), score.task).is_own_benchmark();
      if (is_own_file && eval::select_tasks({score.task.task()})) continue;
      const std::string id = series_id(run, *step, score);
      if (is_anchor && index_by_id.try_emplace(id, all.size()).second) {
        all.push_back({id, step->unit, step->pattern, {}});
      }
      const auto index = index_by_id.find(id);
      if (index == index_by_id.end()) continue;
      StepSeries::Point& point = all[index->second].points[step->number];
      const bool is_stronger =
          point.run == nullptr || (point.run->model().commit() == run.model().commit() &&
                                   score.task.least_votes() > point.score.task.least_votes());
      if (is_stronger) point = {&run, std::move(score)};
    }
  };
  for (const pb::JobRow& run : anchors) add(run, true);
  for (const pb::JobRow& run : others) add(run, false);
  std::erase_if(all, [](const StepSeries& series) { return series.points.size() < 2; });
  return all;
}

}  // namespace muster::results
