// Several of the caller's runs on one task, each with its paired difference from a baseline.
#include <algorithm>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "results/comparison/setup_differences.h"
#include "results/ranking/ranking_pairs.h"
#include "results/ranking/ranking_view.h"
#include "web/api/api.h"
#include "web/api/find_run.h"
#include "web/http/json_reply.h"
#include "web/items/stored_task.h"
#include "web/json/job_json.h"
#include "wire/model/hidden_paths.h"
#include "wire/model/model_label.h"
#include "wire/runs/submitters.h"

namespace muster::web {
namespace {

constexpr size_t kMaxRankedRuns = 16;

struct RankingQuery {
  std::vector<std::string> runs;
  std::string task;
  std::optional<std::string> baseline;
  VerdictChoice verdict;
  std::optional<Caller> caller{};
};

RankingQuery read_ranking_query(Parameters& parameters) {
  RankingQuery query{.runs = parameters.list("runs", kMaxRankedRuns),
                     .task = parameters.text("task", kMostTask).value_or(""),
                     .baseline = parameters.text("baseline", kMostText),
                     .verdict = or_leading(read_verdict_of_list(parameters))};
  if (query.runs.empty() || !std::ranges::all_of(query.runs, [](const std::string& name) {
        return read_run_name(name).has_value();
      }))
    parameters.refuse("runs", "Name the runs as JOB.RUN, separated by commas.");
  if (query.task.empty()) parameters.refuse("task", "Name a task or group.");
  if (query.baseline && std::ranges::count(query.runs, *query.baseline) == 0)
    parameters.refuse("baseline", "Name one of the runs.");
  return query;
}

struct RunToRank {
  std::string name;  // JOB.RUN
  results::RunItems items;
  wire::TextAccess access = wire::TextAccess::kNone;
};

tl::expected<RunToRank, Problem> find_run_to_rank(const ApiSources& sources,
                                                  const RankingQuery& query,
                                                  const std::string& name) {
  const wire::JobViewer viewer = job_viewer(query.caller);
  MUSTER_ANSWER(results::RunItems items, find_run_items(sources, name, viewer));
  if (!wire::is_owner(viewer, items.row))
    return problem(ProblemKind::kForbidden, "You have not submitted run " + name + ".");
  wire::mark_readable_options(viewer, items.row);
  MUSTER_ANSWER_DONE(apply_verdict(sources.archive, query.verdict, viewer, items.row));
  MUSTER_ANSWER(const wire::TextAccess access, text_access_of(sources, query.caller, items.row));
  results::keep_named_tasks({query.task}, *items.row.mutable_result());
  return RunToRank{name, std::move(items), access};
}

// Unless the caller names the baseline, it is the earliest run, or the earliest of the largest
// model if a model is quantized.
void put_baseline_first(const RankingQuery& query, std::vector<RunToRank>& runs) {
  std::ranges::stable_sort(runs, {},
                           [](const RunToRank& run) { return run.items.row.accepted_at_ms(); });
  const auto is_quantized = [](const RunToRank& run) {
    return results::has_quantized_weights(run.items.row.model());
  };
  auto first = runs.begin();
  if (query.baseline) {
    first = std::ranges::find(runs, *query.baseline, &RunToRank::name);
  } else if (std::ranges::any_of(runs, is_quantized)) {
    first = std::ranges::max_element(
        runs, {}, [](const RunToRank& run) { return run.items.row.model().bytes(); });
  }
  std::rotate(runs.begin(), first, first + 1);
}

// On a pool, all pairs share the limits of one comparison. In the viewer, each has its own.
results::Ranking rank_stored_runs(const ApiSources& sources, const RankingQuery& query,
                                  const std::vector<RunToRank>& runs,
                                  const std::vector<results::RankedRun>& shown) {
  wire::TextAccess access = wire::TextAccess::kAll;
  for (const RunToRank& run : runs) access = std::min(access, run.access);
  const auto may_read = [access](const pb::TaskResult& task) {
    return wire::may_read(access, task.gated());
  };
  results::CompareSources compared;
  StoredAnswers stored;
  const auto pair = [&](size_t a, size_t b) -> Result<std::vector<results::TaskComparison>> {
    if (!stored || sources.accounts.policy().is_local()) {
      compared = compare_sources(sources.archive, query.task, may_read);
      compared.with_groups = true;
      compared.lead = query.verdict.lead;
      compared.insight = [](const std::string&) { return results::Insight::kBits; };
      stored = stored_answers(sources.archive, may_read);
    }
    return results::compare_runs(runs[a].items, runs[b].items, compared);
  };
  const auto answers = [&](size_t run, const std::string& task) {
    return stored(runs[run].items.row, task);
  };
  const wire::Lead lead = query.verdict.lead;
  return results::rank_runs(shown, results::with_answer_figures(shown, pair, answers, lead), lead);
}

Answer get_ranking(const ApiSources& sources, const Request& request) {
  Parameters parameters(request, {"runs", "task", "baseline", "verdict"});
  RankingQuery query = read_ranking_query(parameters);
  MUSTER_ANSWER_CHECK(parameters);
  MUSTER_ANSWER(query.caller, sources.accounts.who(request));
  if (!query.caller) return problem(ProblemKind::kSignIn, "Sign in to rank your runs.");
  std::vector<RunToRank> runs;
  for (const std::string& name : query.runs) {
    MUSTER_ANSWER(RunToRank run, find_run_to_rank(sources, query, name));
    runs.push_back(std::move(run));
  }
  put_baseline_first(query, runs);
  std::vector<results::RankedRun> shown;
  Json listed = Json::array();
  for (const RunToRank& run : runs) {
    pb::JobRow row = run.items.row;
    hide_path(query.caller, row);
    Json entry{{"job", row.job()}, {"run", row.run()}, {"model", model_json(row.model())}};
    if (!row.model().path().empty()) entry["model"]["label"] = wire::public_model_name(row.model());
    if (std::string name = wire::run_name(job_viewer(query.caller), row); !name.empty())
      entry["name"] = std::move(name);
    listed.push_back(std::move(entry));
    shown.push_back({wire::model_label(row.model()), std::move(row)});
  }
  const results::Ranking ranking = rank_stored_runs(sources, query, runs, shown);
  Reply reply = json_reply({{"runs", std::move(listed)},
                            {"tasks", results::ranked_tasks_json(ranking, true)},
                            {"warnings", ranking.warnings},
                            {"run_notes", ranking.run_notes}});
  make_private(reply);
  return reply;
}

}  // namespace

void add_ranking_routes(Routes& routes, const ApiSources& sources) {
  routes.add("GET", "/ranking", [=](const Request& request, const Captured&) {
    return get_ranking(sources, request);
  });
}

}  // namespace muster::web
