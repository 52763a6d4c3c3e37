#include <algorithm>
#include <map>

#include "base/lower_case.h"
#include "web/accounts/hub_copies.h"
#include "web/api/api.h"
#include "web/api/find_run.h"
#include "web/api/sweep_series.h"
#include "web/http/json_reply.h"
#include "web/json/board_json.h"
#include "web/json/job_json.h"
#include "web/json/score_json.h"
#include "web/request/cursors.h"
#include "web/request/parameters.h"
#include "wire/model/model_label.h"
#include "wire/results/document_count.h"
#include "wire/results/grades.h"

namespace muster::web {
namespace {

constexpr size_t kMostScores = 128, kMostJobs = 50, kMostNear = 10, kMostCommits = 100;
constexpr size_t kMostHistories = 8, kMostPoints = 50;
constexpr size_t kMostModelRuns = 1000;  // The latest, of a model: others count for nothing here.

Json model_entry(const pb::ModelPin& pin, int64_t runs, int64_t latest_ms) {
  Json model = model_json(pin);
  // These describe the run that the pin came from, not the model.
  model.erase("revision");
  model.erase("options");
  return {{"model", std::move(model)},
          {"bytes", pin.bytes() > 0 ? Json(pin.bytes()) : Json(nullptr)},
          {"runs", runs},
          {"latest_ms", latest_ms > 0 ? Json(latest_ms) : Json(nullptr)}};
}

// By their names.
Answer list_models(const ApiSources& sources, const Request& request) {
  Parameters parameters(request, {"q", "limit", "cursor"});
  const std::string text = parameters.text("q", kMostText).value_or("");
  const auto size = static_cast<size_t>(page_size(parameters));
  const auto cursor = parameters.text("cursor", kMostCursor);
  MUSTER_ANSWER_CHECK(parameters);
  MUSTER_ANSWER(const auto pool, sources.archive.pool());
  const Cursors cursors(pool.pool());
  const std::string list = "models\n" + text;
  io::Archive::ModelPlace after;
  if (cursor) {
    MUSTER_ANSWER(const Json place, cursors.read(list, *cursor, Json::array({"", ""})));
    after = {place.at(0).get<std::string>(), place.at(1).get<std::string>()};
  }
  MUSTER_ANSWER(const wire::JobViewer viewer, job_viewer(sources, request));
  MUSTER_ANSWER(const auto models, sources.archive.models(text, after, size + 1, viewer));
  Json page{{"items", Json::array()}, {"next", nullptr}};
  for (const auto& model : models) {
    if (page["items"].size() == size) {
      page["next"] = cursors.make(list, Json::array({after.name, after.directory}));
      break;
    }
    page["items"].push_back(
        model_entry(model.latest.model(), model.runs, model.latest.accepted_at_ms()));
    after = model.place;
  }
  return json_reply(page);
}

// Under dir/ a directory by the digest of its files, under -/ a name without an organisation.
io::Archive::Filter filter_of(const Captured& captured) {
  const std::string &organisation = captured.at("organisation"), &name = captured.at("name");
  if (organisation == "dir") return {.commit = name};
  return {.model = organisation == "-" ? name : organisation + "/" + name, .hub_only = true};
}

size_t common_beginning(std::string_view a, std::string_view b) {
  const auto differs = std::mismatch(a.begin(), a.end(), b.begin(), b.end());
  return static_cast<size_t>(differs.first - a.begin());
}

std::string_view without_organisation(std::string_view name) {
  return name.substr(name.find('/') + 1);  // Of one that has none, the whole.
}

// Those of the board whose names have most in common with it at the beginning, whatever the case of
// its letters and whose the model is.
std::vector<std::string> near(const Board& board, const std::string& name) {
  const std::string wanted = lower(name);
  std::vector<std::pair<size_t, std::string>> sorted;
  for (const auto& [model, row] : board.rows()) {
    if (row.is_directory) continue;  // It is found by its digest alone.
    const std::string its_name = lower(model.name);
    const size_t common =
        std::max(common_beginning(wanted, its_name),
                 common_beginning(without_organisation(wanted), without_organisation(its_name)));
    sorted.emplace_back(common, model.name);
  }
  std::sort(sorted.begin(), sorted.end(), std::greater<>());
  std::vector<std::string> names;
  for (const auto& [common, other] : sorted) {
    const bool is_new = std::find(names.begin(), names.end(), other) == names.end();
    if (common > 2 && is_new && names.size() < kMostNear) names.push_back(other);
  }
  return names;
}

// Who stands next above it in this column; null: nobody does.
Json neighbour_json(const Board& board, const ColumnKey& column, const Board::Row& row) {
  const auto above = row_above(board, column, row);
  if (!above) return nullptr;
  return {{"model", model_json(*above->row)},
          {"job", above->cells.front()->job},
          {"run", above->cells.front()->run}};
}

// The page shows mmlu, and leaves its subjects to the run's page.
bool is_part_of_group_score(const Board& board, const Board::Row& row, const ColumnKey& column) {
  ColumnKey group{board.parent(column.task), column.metric, column.shots, column.settings};
  if (row.full.contains(group)) return true;
  group.metric = wire::split_metric_name(column.metric).metric + "," + wire::kMixedScorers;
  return row.full.contains(group);
}

Json board_scores_json(Board& board, const Board::Row& row) {
  Json scores = Json::array();
  for (const auto& [column, cell] : row.full) {
    if (scores.size() == kMostScores) break;
    if (is_part_of_group_score(board, row, column)) continue;
    const std::vector<BoardRow> alone{{.row = &row, .cells = {&cell}}};
    scores.push_back({{"column", column_json(board, column, alone, 0)},
                      {"cell", cell_json(cell)},
                      {"rank", rank_json(board.rank(column, row.model), board.ranked(column))},
                      {"neighbour", neighbour_json(board, column, row)}});
  }
  return scores;
}

// The commits of a model that have a full run, by the columns that stand for their tasks. A
// directory has none: others that are called alike are different models.
std::map<ColumnKey, std::vector<BoardRow>> commits_of(const Board& board,
                                                      const pb::ModelPin& model) {
  std::map<ColumnKey, std::vector<BoardRow>> commits;
  if (!model.path().empty()) return commits;
  for (auto at = board.rows().lower_bound({model.name(), "", ""});
       at != board.rows().end() && at->first.name == model.name(); ++at) {
    if (at->second.is_directory || at->first.dtype != model.dtype()) continue;
    for (const auto& [column, cell] : at->second.full) {
      const ColumnKey main = main_column(board, column.task);
      if (column != main && column != scorer_column(board, main)) continue;
      if (is_part_of_group_score(board, at->second, column)) continue;
      commits[column].push_back({.row = &at->second, .cells = {&cell}});
    }
  }
  return commits;
}

// How its values moved from commit to commit, where there are several; the oldest first.
Json histories_json(Board& board, const pb::ModelPin& model) {
  Json histories = Json::array();
  for (auto& [column, rows] : commits_of(board, model)) {
    if (rows.size() < 2 || histories.size() == kMostHistories) continue;
    std::stable_sort(rows.begin(), rows.end(), [](const BoardRow& a, const BoardRow& b) {
      return a.cells.front()->ended_ms < b.cells.front()->ended_ms;
    });
    Json points = Json::array();
    for (size_t i = rows.size() - std::min(rows.size(), kMostPoints); i < rows.size(); ++i) {
      points.push_back(
          {{"commit", rows[i].row->model.commit}, {"cell", cell_json(*rows[i].cells.front())}});
    }
    histories.push_back(
        {{"column", column_json(board, column, rows, 0)}, {"points", std::move(points)}});
  }
  return histories;
}

// Those that it was run with, in the order of `rows`.
Json commits_json(const std::vector<pb::JobRow>& rows) {
  Json commits = Json::array();
  std::map<std::string, size_t> places;
  for (const pb::JobRow& row : rows) {
    const std::string& commit = row.model().commit();
    const auto [place, is_new] = places.try_emplace(commit, commits.size());
    if (commit.empty() || place->second >= kMostCommits) continue;
    if (is_new) commits.push_back({{"commit", commit}, {"first_run_ms", 0}, {"runs", 0}});
    Json& entry = commits[place->second];
    entry["first_run_ms"] = row.accepted_at_ms();
    entry["runs"] = entry["runs"].get<int64_t>() + 1;
  }
  return commits;
}

// The latest with this commit, if one of them has run a whole benchmark the latest of those: what
// has just begun hides no scores.
std::vector<pb::JobRow>::const_iterator latest_run(const std::vector<pb::JobRow>& rows,
                                                   const std::string& commit) {
  const auto is_its = [&](const pb::JobRow& row) {
    return row.model().commit().starts_with(commit);
  };
  const auto latest = std::find_if(rows.begin(), rows.end(), [&](const pb::JobRow& row) {
    if (!is_of_plain_model(row)) return false;  // It is not on the board.
    const auto& tasks = row.result().tasks();
    return is_its(row) && std::any_of(tasks.begin(), tasks.end(), [](const pb::TaskResult& task) {
             return wire::document_count(task) >= task.documents();
           });
  });
  return latest != rows.end() ? latest : std::find_if(rows.begin(), rows.end(), is_its);
}

// The latest, one at least.
tl::expected<std::vector<pb::JobRow>, Problem> find_model_runs(const ApiSources& sources,
                                                               const Request& request,
                                                               const Captured& captured) {
  io::Archive::Filter filter = filter_of(captured);
  MUSTER_ANSWER(filter.viewer, job_viewer(sources, request));
  MUSTER_ANSWER(auto rows, sources.archive.runs(filter, {}, kMostModelRuns));
  if (rows.empty() && filter.hub_only) {  // A directory of that name gets its own message below.
    filter.hub_only = false;
    MUSTER_ANSWER(rows, sources.archive.runs(filter, {}, 1));
  }
  const std::string asked = "'" + filter.model + filter.commit + "'";
  if (rows.empty()) {
    Problem unknown{
        .kind = ProblemKind::kNotFound,
        .detail = asked + (filter.viewer.is_visitor ? " has no run that visitors can see."
                                                    : " has never been evaluated in this pool.")};
    unknown.near = sources.boards.of(filter.viewer).with([&](Board& board) {
      return near(board, filter.model + filter.commit);
    });
    return tl::make_unexpected(std::move(unknown));
  }
  if (filter.commit.empty() && !rows.front().model().path().empty()) {
    return problem(ProblemKind::kNotFound, asked +
                                               " is a local directory, and its name may not be "
                                               "unique. Open the model from one of its runs.");
  }
  return rows;
}

Answer tell_model(const ApiSources& sources, const Request& request, const Captured& captured) {
  Parameters parameters(request, {"commit", "verdict"});
  const VerdictChoice verdict = read_verdict_of_list(parameters);
  const std::string wanted = parameters.text("commit", 64).value_or("");
  MUSTER_ANSWER_CHECK(parameters);
  MUSTER_ANSWER(const auto rows, find_model_runs(sources, request, captured));
  const std::string& name = rows.front().model().name();
  const auto latest = latest_run(rows, wanted);
  if (latest == rows.end()) {
    return problem(ProblemKind::kNotFound, "No run of '" + name + "' used commit " + wanted + ".");
  }
  const pb::ModelPin& pin = latest->model();
  Json json = model_entry(pin, static_cast<int64_t>(rows.size()), rows.front().accepted_at_ms());
  json["hub_url"] = pin.path().empty() && !pin.has_served() ? Json("https://huggingface.co/" + name)
                                                            : Json(nullptr);
  label_hub_copy(sources.accounts.who(request).value_or(std::nullopt),
                 wire::shared_hub_name(pin, pin.path()), json["model"]);
  json["commits"] = commits_json(rows);
  json["jobs"] = Json::array();
  MUSTER_ANSWER(const wire::JobViewer viewer, job_viewer(sources, request));
  for (size_t i = 0; i < std::min(rows.size(), kMostJobs); ++i) {
    JobNow job = as_now(sources, rows[i]);
    MUSTER_ANSWER_DONE(apply_verdict(sources.archive, verdict, viewer, job.row));
    json["jobs"].push_back(job_json(job));
    add_name(viewer, rows[i], json["jobs"].back());
  }
  MUSTER_ANSWER_DONE(add_reported_metrics(sources.archive, json["jobs"]));
  sources.boards.of(viewer).with([&](Board& board) {
    const auto row = board.rows().find({pin.name(), pin.commit(), pin.dtype()});
    json["scores"] = Json::array();
    if (row != board.rows().end()) json["scores"] = board_scores_json(board, row->second);
    json["histories"] = histories_json(board, pin);
  });
  return json_reply(json);
}

Answer tell_sweeps(const ApiSources& sources, const Request& request, const Captured& captured) {
  Parameters parameters(request, {"job", "verdict"});
  const VerdictChoice verdict = read_verdict_of_list(parameters);
  const std::string job = parameters.text("job", 16).value_or("");
  MUSTER_ANSWER_CHECK(parameters);
  MUSTER_ANSWER(const auto rows, find_model_runs(sources, request, captured));
  io::Archive::Filter visible;
  MUSTER_ANSWER(visible.viewer, job_viewer(sources, request));
  return sweep_series_reply(sources.archive, rows, visible, job, verdict);
}

}  // namespace

void add_model_routes(Routes& routes, const ApiSources& sources) {
  routes.add("GET", "/models", [=](const Request& request, const Captured&) {
    return list_models(sources, request);
  });
  routes.add("GET", "/models/{organisation}/{name}",
             [=](const Request& request, const Captured& captured) {
               return tell_model(sources, request, captured);
             });
  routes.add("GET", "/models/{organisation}/{name}/sweeps",
             [=](const Request& request, const Captured& captured) {
               return tell_sweeps(sources, request, captured);
             });
}

}  // namespace muster::web
