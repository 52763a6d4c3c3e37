#include <algorithm>
#include <set>

#include "io/database/schema/person_keys.h"
#include "web/accounts/accounts.h"
#include "web/accounts/hub_copies.h"
#include "web/accounts/request_keys.h"
#include "web/api/api.h"
#include "web/api/find_run.h"
#include "web/http/json_reply.h"
#include "web/items/shared_questions.h"
#include "web/json/job_json.h"
#include "web/json/reason_json.h"
#include "web/json/score_json.h"
#include "web/request/cursors.h"
#include "web/request/parameters.h"
#include "web/verdicts/verdict_json.h"
#include "wire/job_state.h"
#include "wire/model/hidden_paths.h"
#include "wire/model/model_label.h"
#include "wire/route.h"
#include "wire/runs/submitters.h"
#include "wire/runs/waiting_words.h"

namespace muster::web {
namespace {

// Reasons are numbered within a run; a run keeps so many at most.
constexpr size_t kMostReasons = 1000;

// The pool's own tokens belong to no account, so every operator's account owns their runs.
bool is_own_run(const Caller& caller, const pb::JobRow& row) {
  if (wire::is_submitter(caller.person.name, row)) return true;
  return caller.person.role == io::PersonRole::kOperator &&
         (wire::is_submitter("", row) || wire::is_submitter("local", row));
}

// Whose it is, for whoever is signed in.
void add_owner(const pb::JobRow& row, const std::optional<Caller>& caller, Json& job) {
  const std::string& owner = row.researcher();
  if (wire::may_see_paths(job_viewer(caller), row)) {
    job["reason"] = row.reason();
    if (!row.model().path().empty()) job["model"]["label"] = wire::public_model_name(row.model());
  }
  label_hub_copy(caller, wire::shared_hub_name(row.model(), row.model().path()), job["model"]);
  add_name(job_viewer(caller), row, job);
  if (!caller) return;
  job["mine"] = is_own_run(*caller, row);
  if (!owner.empty()) job["by"] = Json{{"name", owner}};
}

// Who registers is told that others see his name, and who goes that they do not any more: of
// whoever has no account operators alone see it.
tl::expected<void, Problem> hide_strangers(const ApiSources& sources,
                                           const std::optional<Caller>& caller,
                                           const std::vector<Json*>& jobs) {
  if (!caller || caller->person.role == io::PersonRole::kOperator) return {};
  const auto key_of_owner = [](const Json& job) {
    const Json& name = get_or_null(get_or_null(job, "by"), "name");
    return name.is_string() ? io::key_of(name.get<std::string>()) : "";
  };
  std::set<std::string> keys;
  for (const Json* job : jobs) keys.insert(key_of_owner(*job));
  MUSTER_ANSWER(const auto known, sources.accounts.people.with_account(keys));
  for (Json* job : jobs) {
    if (!known.contains(key_of_owner(*job))) (*job)["by"] = nullptr;
  }
  return {};
}

// The jobs whose machines a queued run waits for. Their owners are named as in a list of jobs.
tl::expected<void, Problem> add_jobs_ahead(const ApiSources& sources,
                                           const std::optional<Caller>& caller, pb::JobRow& row,
                                           Json& job) {
  if (!row.has_queue()) return {};
  wire::hide_jobs_ahead(job_viewer(caller), row);
  Json ahead = Json::array();
  for (const pb::JobAhead& other : row.queue().ahead()) {
    if (!caller) {
      MUSTER_ANSWER(const auto seen,
                    sources.archive.run(other.job(), std::nullopt, job_viewer(caller)));
      if (!seen) continue;
    }
    const bool names_owner = caller && !other.researcher().empty();
    ahead.push_back({{"job", other.job()},
                     {"model", other.model()},
                     {"by", names_owner ? Json{{"name", other.researcher()}} : Json()}});
  }
  std::vector<Json*> each;
  for (Json& other : ahead) each.push_back(&other);
  MUSTER_ANSWER_DONE(hide_strangers(sources, caller, each));
  job["queue"] = {{"running", row.queue().running()}, {"ahead", std::move(ahead)}};
  return {};
}

// ---- Lists.

struct JobQuery {
  std::vector<std::string> states;  // As pages have them.
  io::Archive::Filter filter;
  size_t size = 0;
  std::string list;              // Which one it is, for its cursors.
  std::optional<Caller> caller;  // Who asks.
  VerdictChoice verdict;
  std::optional<SharedQuestions> shared;  // With the run in `filter.shares`.
  bool may_read_shared = false;

  [[nodiscard]] bool takes(const JobNow& job) const {
    return states.empty() ||
           std::find(states.begin(), states.end(), job_state(job.row)) != states.end();
  }
};

void read_job_states(Parameters& parameters, JobQuery& query) {
  const auto over = wire::words_of_what_is_over();
  query.states = parameters.list("state", 5);
  for (const std::string& state : query.states) {
    if (state == "waiting" || state == "running") {
      query.filter.states.emplace_back("running");
    } else if (std::find(over.begin(), over.end(), state) != over.end()) {
      query.filter.states.push_back(state);
    } else {
      parameters.refuse("state", "Unknown job state: " + state);
    }
  }
}

// "JOB.RUN"; a run that there is not shares nothing.
void read_shares(Parameters& parameters, JobQuery& query) {
  const auto text = parameters.text("shares", kMostText);
  if (!text) return;
  query.filter.shares = read_run_name(*text);
  if (!query.filter.shares) parameters.refuse("shares", "Name a run as JOB.RUN.");
}

void read_machine(Parameters& parameters, JobQuery& query) {
  query.filter.machine = parameters.text("machine", kMostText).value_or("");
  if (query.filter.machine.empty() || is_id(query.filter.machine)) return;
  parameters.refuse("machine", "Enter a machine id of 16 hex digits.");
}

JobQuery read_job_query(Parameters& parameters) {
  JobQuery query;
  read_job_states(parameters, query);
  query.filter.model = parameters.text("model", kMostModel).value_or("");
  query.filter.task = parameters.text("task", kMostTask).value_or("");
  query.filter.text = parameters.text("q", kMostText).value_or("");
  query.verdict = read_verdict_of_list(parameters);
  read_machine(parameters, query);
  read_shares(parameters, query);
  query.size = static_cast<size_t>(page_size(parameters));
  query.list = "jobs";
  for (const std::string& state : query.states) query.list += " " + state;
  query.list += "\n" + query.filter.machine + "\n" + query.filter.model + "\n" + query.filter.task +
                "\n" + query.filter.text;
  if (const auto& shares = query.filter.shares) {
    query.list += "\n" + shares->job + "." + std::to_string(shares->number);
  }
  return query;
}

tl::expected<std::optional<io::Archive::Place>, Problem> read_place(
    const Cursors& cursors, const JobQuery& query, const std::optional<std::string>& cursor) {
  if (!cursor) return std::nullopt;
  MUSTER_ANSWER(const Json place, cursors.read(query.list, *cursor, Json::array({0, "", 0})));
  return io::Archive::Place{place.at(0).get<int64_t>(), place.at(1).get<std::string>(),
                            place.at(2).get<uint64_t>()};
}

// `task` then selects among the tasks of that run, whose names may differ from the other runs'.
tl::expected<void, Problem> find_shared_run(const ApiSources& sources, JobQuery& query) {
  io::Archive::Filter& filter = query.filter;
  if (!filter.shares) return {};
  MUSTER_ANSWER(auto run,
                sources.archive.run(filter.shares->job,
                                    static_cast<uint32_t>(filter.shares->number), filter.viewer));
  if (!run) return {};
  MUSTER_ANSWER(const wire::TextAccess access, text_access_of(sources, query.caller, *run));
  query.may_read_shared = access == wire::TextAccess::kAll;
  filter.or_uploads = wire::route_of(*run).is_upload();
  query.shared.emplace(sources.archive, *std::move(run), std::exchange(filter.task, ""));
  return {};
}

// Rows until the page is full: what waits and what runs are one state to the database.
tl::expected<Json, Problem> page_of(const ApiSources& sources, JobQuery& query,
                                    std::optional<io::Archive::Place> place,
                                    const Cursors& cursors) {
  constexpr size_t kMaxPairedTasks = 100;  // Each takes a few milliseconds.
  Json page{{"items", Json::array()}, {"next", nullptr}};
  if (query.filter.shares && !query.shared) return page;
  while (true) {
    MUSTER_ANSWER(auto rows, sources.archive.runs(query.filter, place, query.size + 1));
    const bool is_last = rows.size() <= query.size;
    for (pb::JobRow& row : rows) {
      if (page["items"].size() == query.size ||
          (query.shared && query.shared->reads() >= kMaxPairedTasks)) {
        page["next"] =
            cursors.make(query.list, Json::array({place->ms, place->job, place->number}));
        return page;
      }
      place = io::Archive::Place{row.accepted_at_ms(), row.job(), row.run()};
      JobNow job = as_now(sources, std::move(row));
      if (!query.takes(job)) continue;
      const bool may_read = query.may_read_shared && wire::is_owner(query.filter.viewer, job.row);
      if (query.shared && !query.shared->are_in(job.row, may_read)) continue;
      MUSTER_ANSWER_DONE(
          apply_verdict(sources.archive, query.verdict, query.filter.viewer, job.row));
      wire::mark_readable_options(query.filter.viewer, job.row);
      page["items"].push_back(job_json(job));
      add_owner(job.row, query.caller, page["items"].back());
    }
    if (is_last) return page;
  }
}

Answer list_jobs(const ApiSources& sources, const Request& request) {
  Parameters parameters(request, {"state", "mine", "owner", "model", "task", "shares", "machine",
                                  "q", "limit", "cursor", "verdict"});
  JobQuery query = read_job_query(parameters);
  const auto cursor = parameters.text("cursor", kMostCursor);
  const bool mine = parameters.flag("mine");
  const auto owner = parameters.text("owner", kMostText);
  MUSTER_ANSWER_CHECK(parameters);
  MUSTER_ANSWER(query.caller, sources.accounts.who(request));
  query.filter.viewer = job_viewer(sources, query.caller, request.field(kLinkKeysField));
  if (mine || owner) {
    MUSTER_ANSWER(query.filter.researcher, owner_asked_for(query.caller, owner));
    query.filter.or_operators = !owner && query.filter.viewer.sees_all;
    query.list += "\nof " + query.filter.researcher;
  }
  MUSTER_ANSWER(const auto pool, sources.archive.pool());
  const Cursors cursors(pool.pool());
  MUSTER_ANSWER(const auto place, read_place(cursors, query, cursor));
  MUSTER_ANSWER_DONE(find_shared_run(sources, query));
  MUSTER_ANSWER(Json page, page_of(sources, query, place, cursors));
  MUSTER_ANSWER_DONE(add_reported_metrics(sources.archive, page["items"]));
  std::vector<Json*> jobs;
  for (Json& job : page["items"]) jobs.push_back(&job);
  MUSTER_ANSWER_DONE(hide_strangers(sources, query.caller, jobs));
  Reply reply = json_reply(page);
  if (query.caller) make_private(reply);
  return reply;
}

// ---- One run.

// Where the run's values stand on the board, if they are the model's there.
void add_ranks(Board& board, const pb::JobRow& row, Json& job) {
  for (const char* list : {"task_details", "groups"}) {
    for (Json& task : job[list]) {
      for (Json& score : task["scores"]) {
        std::string metric = score["metric"];
        if (score["filter"] != "none")
          metric.append(",").append(score["filter"].get<std::string>());
        ColumnKey column{score["task"], metric, score["shots"], ""};
        if (score.contains("settings"))
          column.settings = score["settings"]["id"].get<std::string>();
        score["rank"] = rank_json(board.rank(column, row), board.ranked(column));
      }
    }
  }
}

// What the owner can publish of the run, if that would show anyone more.
void add_publishable(const pb::JobRow& run, Json& job) {
  if (!wire::is_lab_run(run) && !wire::has_owner_texts(run) && !run.is_published()) return;
  pb::ChangeJob change;
  change.set_publish(true);
  if (wire::check_publishable(run, change)) job["can_publish"] = true;
  change.set_publish_scores(true);
  if (wire::is_lab_run(run) && wire::check_publishable(run, change))
    job["can_publish_scores"] = true;
}

Answer tell_run(const ApiSources& sources, const Request& request, const Captured& captured) {
  Parameters parameters(request, {"verdict"});
  const VerdictChoice verdict = read_verdict(parameters);
  MUSTER_ANSWER_CHECK(parameters);
  MUSTER_ANSWER(const auto caller, sources.accounts.who(request));
  MUSTER_ANSWER(const Json json,
                run_detail(sources, captured, caller, request.field(kLinkKeysField), verdict));
  Reply reply = json_reply(json);
  if (captured.contains("run")) set_tag(request, reply);
  if (caller) make_private(reply);
  return reply;
}

Answer list_run_reasons(const ApiSources& sources, const Request& request,
                        const Captured& captured) {
  Parameters parameters(request, {"limit", "cursor"});
  const auto size = static_cast<size_t>(page_size(parameters));
  const auto cursor = parameters.text("cursor", kMostCursor);
  MUSTER_ANSWER_CHECK(parameters);
  MUSTER_ANSWER(const JobNow job, find_run(sources, captured, request));
  MUSTER_ANSWER(const auto pool, sources.archive.pool());
  const Cursors cursors(pool.pool());
  const std::string list = "reasons " + job.row.job() + "." + std::to_string(job.row.run());
  int64_t before = INT64_MAX;
  if (cursor) {
    MUSTER_ANSWER(const Json place, cursors.read(list, *cursor, 0));
    before = place.get<int64_t>();
  }
  MUSTER_ANSWER(const auto reasons,
                sources.archive.reasons(job.row.job(), job.row.run(), before, size + 1));
  Json page{{"items", Json::array()}, {"next", nullptr}};
  MUSTER_ANSWER(const wire::JobViewer viewer, job_viewer(sources, request));
  for (pb::Reason reason : reasons) {
    if (page["items"].size() == size) {
      page["next"] = cursors.make(list, page["items"].back()["number"]);
      break;
    }
    if (!wire::may_see_paths(viewer, job.row)) {
      reason.set_text(wire::public_message(reason.text(), job.row));
    }
    page["items"].push_back(reason_json(reason));
  }
  return json_reply(page);
}

}  // namespace

tl::expected<Json, Problem> run_detail(const ApiSources& sources, const Captured& captured,
                                       const std::optional<Caller>& caller,
                                       std::string_view link_keys, const VerdictChoice& verdict) {
  const std::string event = sources.events.last();
  const wire::JobViewer viewer = job_viewer(sources, caller, link_keys);
  MUSTER_ANSWER(JobNow job, find_run(sources, captured, viewer));
  MUSTER_ANSWER(const RunGradings gradings,
                apply_verdict(sources.archive, verdict, viewer, job.row));
  const std::string whole_command = command_of(job.row);
  const std::string hub_name = wire::shared_hub_name(job.row.model(), job.row.model().path());
  hide_path(caller, job.row);
  MUSTER_ANSWER(const auto runs, sources.archive.runs_of(job.row.job(), viewer));
  MUSTER_ANSWER(const auto reasons,
                sources.archive.reasons(job.row.job(), job.row.run(), INT64_MAX, kMostReasons));
  MUSTER_ANSWER(const auto items, task_items(sources.archive, job.row));
  Json json =
      job_detail_json(job, items, runs, static_cast<int64_t>(reasons.size()), event, viewer);
  if (json["command"] != whole_command) json["command_is_redacted"] = true;
  sources.boards.of(viewer).with([&](Board& board) { add_ranks(board, job.row, json); });
  MUSTER_ANSWER(const wire::TextAccess access,
                text_access_of(sources, with_link_keys(caller, link_keys), job.row));
  json["is_readable"] = std::ranges::all_of(
      items, [&](const TaskItems& task) { return wire::may_read(access, task.outline.is_gated); });
  for (size_t i = 0; json["is_readable"] == false && i < items.size(); ++i) {
    if ((wire::has_owner_texts(job.row) || wire::is_lab_run(job.row)) &&
        wire::may_read(access, items[i].outline.is_gated))
      json["task_details"][i]["is_readable"] = true;
  }
  if (wire::route_of(job.row).is_upload()) {
    MUSTER_ANSWER(const auto report, sources.archive.report(job.row.job(), job.row.run()));
    if (report) json["report"] = report_json(report->report, report->at_ms);
  }
  add_verdict_to_run(verdict, job.row, gradings, items, json);
  MUSTER_ANSWER(const bool has_own_link, is_link_of_first_submitter(sources, link_keys, job.row));
  if (!wire::is_over(job.row.state()) &&
      (has_own_link || wire::may_see_paths(job_viewer(caller), job.row)))
    json["unchecked"] = job.row.has_unchecked() ? unchecked_json(job.row) : Json();
  add_owner(job.row, caller, json);
  label_hub_copy(caller, hub_name, json["model"]);
  MUSTER_ANSWER_DONE(hide_strangers(sources, caller, {&json}));
  MUSTER_ANSWER_DONE(add_jobs_ahead(sources, caller, job.row, json));
  const bool is_operator = caller && caller->person.role == io::PersonRole::kOperator;
  const bool has_begun_it = caller && io::is_same_name(job.row.researcher(), caller->person.name);
  json["can_cancel"] = (is_operator || has_begun_it) && !wire::is_over(job.row.state());
  if (sources.accounts.acts().change_job && wire::may_change(job_viewer(caller), job.row))
    json["can_change"] = true;
  if (json.contains("can_change") && (is_operator || has_begun_it)) add_publishable(job.row, json);
  return json;
}

void add_job_routes(Routes& routes, const ApiSources& sources) {
  routes.add("GET", "/jobs",
             [=](const Request& request, const Captured&) { return list_jobs(sources, request); });
  for (const char* path : {"/jobs/{job}", "/jobs/{job}/runs/{run}"}) {
    routes.add("GET", path, [=](const Request& request, const Captured& captured) {
      return tell_run(sources, request, captured);
    });
  }
  routes.add("GET", "/jobs/{job}/runs/{run}/reasons",
             [=](const Request& request, const Captured& captured) {
               return list_run_reasons(sources, request, captured);
             });
}

}  // namespace muster::web
