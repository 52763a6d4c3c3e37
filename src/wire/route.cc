#include "wire/route.h"

#include <algorithm>

namespace muster::wire {
namespace {

Route derive_route(const pb::JobRequest& request, bool is_uploaded, bool is_reported) {
  Route route{.uses_lm_eval = request.has_lm_eval(), .is_reported = is_reported};
  if (is_uploaded || !request.manifest().empty()) {
    route.built_by = BuiltBy::kSubmitter;
    if (is_reported) route.scored_by = ScoredBy::kReporter;
    if (!request.lm_eval().selection().empty()) route.scored_by = ScoredBy::kClient;
  } else if (route.uses_lm_eval) {
    route.built_by = BuiltBy::kLmEval;
    route.scored_by = ScoredBy::kLmEval;
  }
  if (request.is_open()) route.supply = ItemSupply::kAppended;
  route.is_rankable = !route.is_upload() && !is_reported;
  return route;
}

}  // namespace

Route route_of(const pb::JobRequest& request) { return derive_route(request, false, false); }

Route route_of(const pb::JobRow& run) {
  const auto& tasks = run.result().tasks();
  const auto is_reported = [](const pb::TaskResult& task) { return task.reported(); };
  Route route =
      derive_route(run.request(), false, std::any_of(tasks.begin(), tasks.end(), is_reported));
  if (run.model().has_served()) route.answered_by = AnsweredBy::kServer;
  if (run.is_imported()) route.answered_by = AnsweredBy::kImport;
  if (route.answered_by == AnsweredBy::kServer && route.scored_by == ScoredBy::kClient)
    route.scored_by = ScoredBy::kCollector;
  return route;
}

// A client joins the results of built-in tasks and of files under the request of the former.
Route route_of(const pb::JobRequest& request, const pb::TaskResult& task) {
  return derive_route(request, task.uploaded(), task.reported());
}

bool has_all_answers(const pb::JobRow& run) {
  return run.state() == pb::JOB_STATE_DONE && route_of(run.request()).ends_by_itself();
}

}  // namespace muster::wire
