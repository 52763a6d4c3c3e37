// The caller's experiments, and the scores of one. A link's key opens neither.
#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "results/ranking/ranking.h"
#include "results/summary/model_entries.h"
#include "web/api/api.h"
#include "web/api/find_run.h"
#include "web/experiments/listed_runs.h"
#include "web/experiments/score_table.h"
#include "web/experiments/trainings.h"
#include "web/http/json_reply.h"
#include "web/json/job_json.h"
#include "web/request/cursors.h"
#include "wire/model/hidden_paths.h"
#include "wire/runs/experiment.h"

namespace muster::web {
namespace {

constexpr int64_t kExperimentsPerPage = 20, kMaxExperimentsPerPage = 50;
constexpr size_t kMaxListedModels = 3;
constexpr size_t kMaxShownExperimentRuns = 1000, kMaxExperimentColumns = 256;

// As the schema Experiment.
Json experiment_json(const pb::Experiment& experiment) {
  Json models = Json::array();
  std::set<std::string> all_models, variants;
  size_t runs = 0, removed = 0, unsubmitted = 0;
  for (const pb::ExperimentEntry& entry : experiment.entries()) {
    if (all_models.insert(entry.model()).second && models.size() < kMaxListedModels)
      models.push_back(entry.model());
    variants.insert(entry.variant());
    for (const pb::ExperimentRun& run : entry.runs()) {
      ++runs;
      if (!wire::is_present(run)) ++(run.is_removed() ? removed : unsubmitted);
    }
  }
  return {{"id", experiment.id()},
          {"name", experiment.name()},
          {"title", wire::experiment_title(experiment)},
          {"command", experiment.command()},
          {"owner", experiment.researcher()},
          {"varied", experiment.varied()},
          {"started_at_ms", experiment.started_at_ms()},
          {"models", std::move(models)},
          {"model_count", all_models.size()},
          {"variant_count", variants.size()},
          {"run_count", runs},
          {"removed_count", removed},
          {"unsubmitted_count", unsubmitted}};
}

Answer list_experiments(const ApiSources& sources, const Request& request) {
  Parameters parameters(request, {"q", "limit", "cursor"});
  io::ExperimentFilter filter{.only_own = true,
                              .text = parameters.text("q", kMostText).value_or("")};
  const auto size = static_cast<size_t>(
      parameters.number("limit", 1, kMaxExperimentsPerPage).value_or(kExperimentsPerPage));
  const auto cursor = parameters.text("cursor", kMostCursor);
  MUSTER_ANSWER_CHECK(parameters);
  MUSTER_ANSWER(const Caller caller, sources.accounts.somebody(request));
  filter.viewer = job_viewer(caller);
  MUSTER_ANSWER(const pb::PoolRow pool, sources.archive.pool());
  const Cursors cursors(pool.pool());
  const std::string list = "experiments\n" + filter.text;
  if (cursor) {
    MUSTER_ANSWER(const Json place, cursors.read(list, *cursor, Json::array({0, ""})));
    pb::Experiment& after = filter.after.emplace();
    after.set_started_at_ms(place.at(0).get<int64_t>());
    after.set_id(place.at(1).get<std::string>());
  }
  MUSTER_ANSWER(auto found, sources.archive.experiments(filter, size + 1));
  Json page{{"items", Json::array()}, {"next", nullptr}};
  if (found.size() > size) {
    found.pop_back();
    page["next"] =
        cursors.make(list, Json::array({found.back().started_at_ms(), found.back().id()}));
  }
  for (const pb::Experiment& experiment : found)
    page["items"].push_back(experiment_json(experiment));
  Reply reply = json_reply(page);
  make_private(reply);
  return reply;
}

// Reads an experiment's runs as the caller may see them. The arguments must outlive it.
class ExperimentRuns {
 public:
  ExperimentRuns(const ApiSources& sources, const Caller& caller, const VerdictChoice& verdict)
      : sources_(sources), caller_(caller), verdict_(verdict) {}

  // As the schema ExperimentRun. It corrects the number of a local run that has no final one yet.
  tl::expected<Json, Problem> read(pb::ExperimentRun& listed) {
    if (!wire::is_present(listed))
      return Json{{"state", listed.is_removed() ? "removed" : "unsubmitted"}};
    MUSTER_ANSWER(std::optional<pb::JobRow> row,
                  find_listed_run(sources_.archive, listed, job_viewer(caller_)));
    if (!row) {
      const bool is_unkept = listed.accepted_at_ms() != 0;
      listed.clear_job();
      return Json{{"state", is_unkept ? "unsubmitted" : "removed"}};
    }
    listed.set_run(row->run());
    JobNow job = as_now(sources_, *std::move(row));
    Json json = run_state_json(job);
    if (job.row.state() != pb::JOB_STATE_DONE) return json;
    hide_path(caller_, job.row);
    MUSTER_ANSWER(const RunGradings gradings,
                  apply_verdict(sources_.archive, verdict_, job_viewer(caller_), job.row));
    has_scorer_ = has_scorer_ || !gradings.own_scorers.empty() || !gradings.stored.empty();
    done_.push_back(std::move(job.row));
    return json;
  }

  [[nodiscard]] const std::vector<pb::JobRow>& done() const { return done_; }
  [[nodiscard]] bool has_scorer() const { return has_scorer_; }

 private:
  [[nodiscard]] Json run_state_json(const JobNow& job) const {
    const Json whole = job_json(job);
    Json json = Json::object();
    for (const char* key : {"job", "run", "state", "reason", "settled", "total", "unfinished"}) {
      if (whole.contains(key)) json[key] = whole.at(key);
    }
    if (wire::may_see_paths(job_viewer(caller_), job.row)) json["reason"] = job.row.reason();
    return json;
  }

  const ApiSources& sources_;
  std::optional<Caller> caller_;
  const VerdictChoice& verdict_;
  std::vector<pb::JobRow> done_;
  bool has_scorer_ = false;
};

// Adds the columns, the cells of each of `json`'s rows, and the trainings.
void add_experiment_scores(const pb::Experiment& experiment, const RunsByName& runs,
                           wire::Lead lead, Json& json) {
  ScoreTable table(kMaxExperimentColumns, lead);
  table.add_baselines(experiment, runs);
  size_t index = 0;
  for (const pb::ExperimentEntry& entry : experiment.entries()) {
    Json& row = json["rows"].at(index++);
    for (const pb::ExperimentRun& listed : entry.runs()) {
      const pb::JobRow* run = find_indexed_run(runs, listed);
      if (run == nullptr) continue;
      for (Json& cell : table.cells_of(*run)) row["cells"].push_back(std::move(cell));
    }
  }
  Trainings trainings(table);
  trainings.add(experiment, runs);
  json["columns"] = table.columns();
  json["trainings"] = trainings.json();
  if (!table.is_complete()) json["is_complete"] = false;
}

Answer get_experiment(const ApiSources& sources, const Request& request, const std::string& id) {
  Parameters parameters(request, {"verdict"});
  const VerdictChoice verdict = or_leading(read_verdict_of_list(parameters));
  MUSTER_ANSWER_CHECK(parameters);
  MUSTER_ANSWER(const Caller caller, sources.accounts.somebody(request));
  std::vector<pb::Experiment> found;
  if (is_id(id)) {
    MUSTER_ANSWER(found, sources.archive.experiments({.viewer = job_viewer(caller), .id = id}, 1));
  }
  if (found.empty()) {
    return problem(ProblemKind::kNotFound,
                   "You have no such experiment. It may be another researcher's, or its last run "
                   "was removed.");
  }
  pb::Experiment& experiment = found.front();
  Json json = experiment_json(experiment);
  const std::set<std::string> chosen_names = wire::chosen_entry_names(experiment);
  json["is_complete"] = keep_readable_entries(experiment, kMaxShownExperimentRuns);
  json["rows"] = Json::array();
  ExperimentRuns runs(sources, caller, verdict);
  for (pb::ExperimentEntry& entry : *experiment.mutable_entries()) {
    Json states = Json::array();
    for (pb::ExperimentRun& listed : *entry.mutable_runs()) {
      MUSTER_ANSWER(Json state, runs.read(listed));
      states.push_back(std::move(state));
    }
    json["rows"].push_back({{"model", entry.model()},
                            {"variant", results::describe_variant(results::entry_variant(entry))},
                            {"name", entry.name()},
                            {"is_renamed", chosen_names.contains(entry.name())},
                            {"runs", std::move(states)},
                            {"cells", Json::array()}});
  }
  add_experiment_scores(experiment, index_runs(runs.done()), verdict.lead, json);
  json["has_muster_acc"] = runs.has_scorer();
  Reply reply = json_reply(json);
  make_private(reply);
  return reply;
}

}  // namespace

void add_experiment_routes(Routes& routes, const ApiSources& sources) {
  routes.add("GET", "/experiments", [=](const Request& request, const Captured&) {
    return list_experiments(sources, request);
  });
  routes.add("GET", "/experiments/{id}", [=](const Request& request, const Captured& captured) {
    return get_experiment(sources, request, captured.at("id"));
  });
}

}  // namespace muster::web
