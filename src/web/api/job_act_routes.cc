// What people do with runs: what one would take, ordering one, ending one.
#include <algorithm>

#include "base/digest.h"
#include "eval/model_name.h"
#include "eval/model_size.h"
#include "eval/tasks/task.h"
#include "eval/tasks/task_group.h"
#include "eval/tasks/task_sets.h"
#include "results/run_settings.h"
#include "web/accounts/accounts.h"
#include "web/api/api.h"
#include "web/api/find_run.h"
#include "web/api/submitted_settings.h"
#include "web/board/catalog.h"
#include "web/http/json_reply.h"
#include "web/json/job_json.h"
#include "web/json/task_facts.h"
#include "web/request/body.h"
#include "web/request/parameters.h"
#include "wire/job_limits.h"
#include "wire/job_options.h"
#include "wire/job_state.h"
#include "wire/model/model_needs.h"
#include "wire/most_asked.h"
#include "wire/route.h"
#include "wire/runs/redundancy.h"
#include "wire/task_options.h"

namespace muster::web {
namespace {

constexpr Rate kSubmits{"submit by", 30.0 / 60, 30};
constexpr Length kTaskText{1, kMostTask};
constexpr double kMostLimit = 1'000'000;
constexpr int64_t kMaxSubset = 999'999'999;

// A submission is one job, so a set's settings would apply to any other task too.
void expand_task_set(Body& body, pb::JobRequest& request) {
  std::vector<std::string> others(request.tasks().begin(), request.tasks().end());
  const auto sets = eval::take_task_sets(others);
  if (sets && sets->empty()) return;
  if (!sets || sets->size() > 1 || !others.empty()) {
    const auto& words = request.tasks();
    body.refuse("tasks", *std::find_if(words.begin(), words.end(), eval::belongs_to_task_set) +
                             " has settings of its own. Submit the other tasks separately.");
    return;
  }
  const eval::TaskSet& set = sets->front();
  request.mutable_tasks()->Assign(set.tasks.begin(), set.tasks.end());
  // read_settings() reports a wrong number.
  const bool has_one_sample = Body(body).number_if_any("repeats", 1, 1).value_or(0) == 1;
  wire::apply_task_set(set, {.limit = request.has_limit(), .one_sample = has_one_sample}, request);
}

// Reads what SubmitRequest and EstimateRequest have in common.
// `least`: bytes of the model's name, and tasks.
pb::JobRequest read_request(Body& body, size_t least) {
  pb::JobRequest request;
  request.set_model(body.text("model", {least, kMostModel}));
  for (const std::string& task : body.texts("tasks", {least, wire::kMaxJobTasks}, kTaskText)) {
    request.add_tasks(task);
  }
  if (const auto limit = body.positive_if_any("limit", kMostLimit)) request.set_limit(*limit);
  if (const auto subset = body.number_if_any("subset", 1, kMaxSubset)) {
    request.set_subset(static_cast<uint32_t>(*subset));
    if (request.has_limit()) body.refuse("subset", "Enter either a subset or a limit.");
  }
  if (const auto shots = body.number_if_any("num_fewshot", 0, wire::kMostShots)) {
    request.set_num_fewshot(static_cast<int32_t>(*shots));
  }
  if (body.has("default_fewshot")) request.set_default_fewshot(body.flag("default_fewshot"));
  if (body.has("private")) request.set_is_private(body.flag("private"));
  if (body.is_word("redundancy", "auto")) {
    request.set_adaptive(true);
  } else if (body.is_word("redundancy", "trusted")) {
    wire::set_redundancy("trusted", request);
  } else if (const auto votes = body.number_if_any("redundancy", 1, wire::kMostRedundancy)) {
    request.set_redundancy(static_cast<uint32_t>(*votes));
  }
  expand_task_set(body, request);
  read_settings(body, request);
  return request;
}

// Leaves a job with any task that is not built in to lm-eval, if the pool has it.
void choose_task_source(const ApiSources& sources, pb::JobRequest& request) {
  if (request.tasks().empty() || !has_lm_eval(sources)) return;
  if (!eval::select_tasks({request.tasks().begin(), request.tasks().end()}))
    request.mutable_lm_eval();
}

// Replaces groups and patterns with their tasks, as `muster run` does.
Status expand_tasks(pb::JobRequest& request) {
  if (wire::route_of(request).needs_lm_eval()) return {};  // The coordinator resolves the names.
  MUSTER_TRY(const eval::Selection selection,
             eval::select_tasks({request.tasks().begin(), request.tasks().end()}));
  request.mutable_tasks()->Assign(selection.tasks.begin(), selection.tasks.end());
  request.mutable_groups()->Assign(selection.groups.begin(), selection.groups.end());
  if (wire::has_kind(request, pb::REQUEST_KIND_GENERATE)) return {};
  // Settings without an effect must not change the job's id.
  for (const wire::JobOption& option : wire::kJobOptions) {
    if (option.scope == wire::JobOption::Scope::kGeneration) option.set(nullptr, request);
  }
  return {};
}

// The number of few-shot examples of each task; -1 where the request cannot be met.
std::vector<int64_t> shots_of(const pb::JobRequest& request) {
  const eval::TaskOptions options = wire::task_options(request);
  std::vector<int64_t> shots;
  for (const std::string& name : request.tasks()) {
    const auto task = eval::find_task(name);
    shots.push_back(task ? eval::resolve_fewshot(**task, options).value_or(-1) : -1);
  }
  return shots;
}

// Like `muster run`, it runs the bundled tasks without examples if the examples that lm-eval's
// default needs are unavailable. `warning` then says so.
Result<pb::SubmitReply> submit_or_fall_back(const PoolActs& acts, pb::Submit asked,
                                            std::string& warning) {
  auto reply = acts.submit(asked);
  if (reply || !acts.without_default_examples) return reply;
  auto fallback = acts.without_default_examples(asked.request(), reply.error());
  if (!fallback) return reply;
  *asked.mutable_request() = *std::move(fallback);
  warning =
      "The pool cannot get the few-shot examples of tinyHellaswag, so it runs 0-shot. Its score "
      "differs from that of lm-eval's default.";
  return acts.submit(asked);
}

tl::unexpected<Problem> only_lends() {
  return problem(ProblemKind::kForbidden,
                 "Your account can only lend machines. Ask an operator for the researcher role to "
                 "evaluate models.");
}

// Of each person his own, of whatever length the server takes; empty: the client draws one.
std::string key_of(const Caller& caller, std::string_view key) {
  return key.empty() ? "" : sha256(caller.person.id + " " + std::string(key)).hex();
}

Answer submit(const ApiSources& sources, const Request& request, const Caller& caller) {
  MUSTER_ANSWER(Body body, Body::read(request, with_setting_fields({"model", "tasks", "limit",
                                                                    "subset", "num_fewshot",
                                                                    "default_fewshot", "redundancy",
                                                                    "force", "private", "name"})));
  pb::Submit asked;
  asked.set_name(read_own_run_name(body));
  *asked.mutable_request() = read_request(body, 1);
  if (body.has("force")) asked.mutable_request()->set_force(body.flag("force"));
  check_settings(asked.request(), body);
  const std::string_view key = request.field("idempotency-key");
  if (key.size() > wire::kMostKeyBytes)
    body.refuse("", "The Idempotency-Key header is limited to 64 bytes.");
  MUSTER_ANSWER_CHECK(body);
  // A path would be one on the machines of others.
  if (asked.request().model().front() == '/') {
    return problem(ProblemKind::kUnprocessable,
                   "Enter the name of a model on the Hugging Face Hub. To evaluate a local "
                   "directory, use 'muster run'.");
  }
  if (caller.person.role == io::PersonRole::kLender) return only_lends();
  MUSTER_ANSWER_DONE(sources.accounts.spend(kSubmits, caller.person.id));
  choose_task_source(sources, *asked.mutable_request());
  MUSTER_ANSWER_DONE(expand_tasks(*asked.mutable_request()));
  asked.set_idempotency_key(key_of(caller, key));
  asked.set_acting_for(caller.person.name);
  std::string warning;
  MUSTER_ANSWER(const pb::SubmitReply done,
                submit_or_fall_back(sources.accounts.acts(), asked, warning));
  Json json{{"job", done.job()},
            {"run", done.run()},
            {"attached", done.attached()},
            {"state", wire::is_over(done.state()) ? wire::to_word(done.state()) : "running"}};
  if (!warning.empty()) json["warning"] = warning;
  Reply reply = json_reply(json);
  reply.status = done.attached() ? 200 : 201;
  reply.fields.emplace_back("Location",
                            "/api/v1/jobs/" + done.job() + "/runs/" + std::to_string(done.run()));
  return reply;
}

Answer cancel(const ApiSources& sources, const Captured& captured, const Caller& caller) {
  MUSTER_ANSWER(const JobNow job, find_run(sources, captured, job_viewer(caller)));
  if (wire::is_over(job.row.state())) {
    return problem(ProblemKind::kConflict, "This run has already ended.");
  }
  pb::CancelJob asked;
  asked.set_job(job.row.job());
  asked.set_run(job.row.run());
  if (caller.person.role != io::PersonRole::kOperator) asked.set_acting_for(caller.person.name);
  const Status done = sources.accounts.acts().cancel(asked);
  if (!done) return refusal(done.error());
  MUSTER_ANSWER_DONE(
      sources.accounts.note(caller, "job.cancel", job.row.job(), job.row.model().name()));
  MUSTER_ANSWER(const Json json, run_detail(sources, captured, caller));
  return json_reply(json);
}

// ---- What a run would take.

struct Work {
  int64_t items = 0;
  std::optional<int64_t> requests;  // Known only for bundled tasks.
  bool is_known = false;            // Which tasks, and that there are these.
};

// What needs no Hub to be found wrong; empty: not said yet.
void check_model(const pb::JobRequest& request, Body& body) {
  if (request.model().empty()) return;
  const auto name = eval::parse_model_name(request.model());
  if (!name) body.refuse("model", name.error().message);
}

// Expands the tasks if each name is known.
bool check_tasks(pb::JobRequest& request, Body& body) {
  bool are_known = request.tasks_size() > 0;
  for (int i = 0; i < request.tasks_size(); ++i) {
    if (eval::select_tasks({request.tasks(i)})) continue;
    const std::string meant = nearest_catalog_name(request.tasks(i));
    body.refuse("tasks/" + std::to_string(i),
                "This pool has no task named '" + request.tasks(i) + "'." +
                    (meant.empty() ? "" : " Did you mean " + meant + "?"));
    are_known = false;
  }
  return are_known && expand_tasks(request).has_value();
}

void check_shots(const pb::JobRequest& request, Body& body) {
  if (const Status valid = wire::check_fewshot(request); !valid)
    body.refuse(request.task_fewshot().empty() ? "num_fewshot" : "task_fewshot",
                valid.error().message);
}

// Of a request whose tasks are all known.
Work work_of(const pb::JobRequest& request) {
  Work work{.requests = 0, .is_known = true};
  for (const std::string& task : request.tasks()) {
    const int64_t items = items_asked(request, task);
    work.items += items;
    const TaskFacts* facts = task_facts(task);
    if (facts == nullptr || !work.requests || items > std::ssize(facts->requests)) {
      work.requests.reset();
    } else if (items > 0) {
      *work.requests += facts->requests[static_cast<size_t>(items) - 1];
    }
  }
  return work;
}

// The latest runs for which the very same model was asked for, so that nobody has to ask the Hub.
tl::expected<std::vector<pb::JobRow>, Problem> runs_of_model(const ApiSources& sources,
                                                             const std::string& model,
                                                             const Caller& caller) {
  constexpr size_t kMostSeen = 50;
  if (model.empty()) return std::vector<pb::JobRow>();
  io::Archive::Filter filter;
  filter.model = model.substr(0, model.find('@'));
  filter.viewer.name = caller.person.name;  // Even an operator attaches only to their own runs.
  auto rows = sources.archive.runs(filter, {}, kMostSeen);
  if (!rows) return problem(rows.error());
  std::erase_if(*rows, [&](const pb::JobRow& row) {
    // The website submits only plain Hub models in their default dtype.
    if (!row.model().path().empty() || wire::has_options(row.model().options()) ||
        !row.request().options().dtype().empty())
      return true;
    return row.request().model() != model &&
           row.model().name() + "@" + row.model().commit() != model;
  });
  return std::move(*rows);
}

// Whether a run was asked for what this request asks for, of the same model.
bool asks_the_same(const pb::JobRequest& request, const pb::JobRequest& other) {
  const auto votes = [](const pb::JobRequest& one) {
    const std::string text = wire::redundancy_text(one);
    return text == "0" ? "2" : text;
  };
  const auto are_equal = [](const auto& a, const auto& b) {
    return std::equal(a.begin(), a.end(), b.begin(), b.end());
  };
  if (wire::route_of(other).is_upload() || other.has_fewshot_seed() || other.has_sampling_seed())
    return false;
  Json settings = results::run_settings(other);
  settings.erase("lm_eval_version");
  const bool same_tasks =
      wire::route_of(request).needs_lm_eval()
          ? are_equal(other.lm_eval().selection(), request.tasks())
          : wire::route_of(other).is_built_in() && are_equal(other.tasks(), request.tasks()) &&
                are_equal(other.groups(), request.groups()) && shots_of(other) == shots_of(request);
  return same_tasks && settings == results::run_settings(request) &&
         other.is_private() == request.is_private() && other.has_limit() == request.has_limit() &&
         other.limit() == request.limit() && other.subset() == request.subset() &&
         other.has_num_fewshot() == request.has_num_fewshot() &&
         other.num_fewshot() == request.num_fewshot() && other.scorer() == request.scorer() &&
         other.task_fewshot() == request.task_fewshot() && votes(other) == votes(request);
}

// What machines answer for so many items.
double votes_for(int64_t items, const pb::JobRequest& request) {
  constexpr double kUnlessAsked = 2, kMostlyTrusted = 1.1;
  const double each = wire::has_lone_voters(request) ? kMostlyTrusted
                      : request.redundancy() == 0    ? kUnlessAsked
                                                     : request.redundancy();
  return static_cast<double>(items) * each;
}

// Whether the run's items a second say something about the request. An item that generates text
// takes far longer than a multiple-choice item, and a reused one takes no time.
bool shows_speed_of(const pb::JobRequest& request, const pb::JobRow& run) {
  if (!wire::route_of(run).is_built_in() || run.request().gen_kwargs() != request.gen_kwargs())
    return false;
  for (const pb::TaskResult& task : run.result().tasks()) {
    if (task.reused() > 0) return false;
  }
  for (const pb::RequestKind kind :
       {pb::REQUEST_KIND_LOGLIKELIHOOD, pb::REQUEST_KIND_ROLLING, pb::REQUEST_KIND_GENERATE}) {
    if (wire::has_kind(request, kind) != wire::has_kind(run.request(), kind)) return false;
  }
  return true;
}

// The workers that a new job could get.
struct Capacity {
  int64_t machines = 0, idle = 0;
  int64_t paused = 0, absent = 0;  // The second counts the other workers that the pool has known.
  bool fits = false;               // One of `machines` can run the model.
  bool has_paused_coordinator = false;  // And no other.
};

Capacity capacity_of(const PoolNow& now, const pb::ModelPin* model) {
  Capacity capacity;
  bool has_coordinator = false;
  for (const auto& [id, machine] : now.machines) {
    if (machine.state == MachineState::kCoordinating)
      (machine.machine.paused() ? capacity.has_paused_coordinator : has_coordinator) = true;
    const pb::RoleFlag role = machine.machine.role_flag();
    if (role != pb::ROLE_FLAG_AUTO && role != pb::ROLE_FLAG_COMPUTE) continue;
    const bool is_idle =
        machine.state == MachineState::kIdle || machine.state == MachineState::kStoring;
    if (machine.machine.leaving() || (!is_idle && machine.state != MachineState::kComputing)) {
      ++(machine.state == MachineState::kPaused ? capacity.paused : capacity.absent);
      continue;
    }
    ++capacity.machines;
    capacity.idle += is_idle ? 1 : 0;
    capacity.fits |= model != nullptr && wire::can_run(machine.machine.abilities(), *model);
  }
  capacity.has_paused_coordinator &= !has_coordinator;
  return capacity;
}

// With fewer machines than votes, a job first waits for another, unless the pool never had one.
double quorum_wait_s(const pb::JobRequest& request, const Capacity& capacity) {
  const bool lacks_voters =
      capacity.machines > 0 && votes_for(1, request) > static_cast<double>(capacity.machines);
  return lacks_voters && capacity.paused + capacity.absent > 0 ? wire::kDefaultQuorumWaitMs / 1000.0
                                                               : 0;
}

// As fast as the fastest of the model's runs here: others waited, or were over before every machine
// had begun. At best it has the machines for itself, at worst it shares them with all jobs that go
// on now. Null: the model has had no run here that was done, or nobody could compute it.
Json seconds_of(const PoolNow& now, const Work& work, const pb::JobRequest& request,
                const Capacity& capacity, const std::vector<pb::JobRow>& runs) {
  double fastest = 0;  // Votes a second.
  for (const pb::JobRow& run : runs) {
    const double seconds = run.result().seconds();
    const bool was_taken_over = run.assignments_size() > 1;  // They are of the last coordinator.
    if (seconds <= 0 || was_taken_over || !shows_speed_of(request, run)) continue;
    fastest = std::max(fastest, votes_for(run.settled_items(), run.request()) / seconds);
  }
  if (!work.is_known || capacity.machines == 0 || capacity.has_paused_coordinator || fastest <= 0)
    return nullptr;
  const double alone = votes_for(work.items, request) / fastest,
               wait = quorum_wait_s(request, capacity);
  return {{"low", wait + alone}, {"high", wait + alone * static_cast<double>(1 + now.jobs.size())}};
}

// The same on a command line, with words in the place of what is not said yet.
std::string command_for(pb::JobRequest request) {
  if (request.model().empty()) request.set_model("ORG/NAME");
  if (request.tasks().empty()) request.add_tasks("TASK");
  pb::JobRow row;
  *row.mutable_request() = std::move(request);
  return command_of(row);
}

Answer estimate(const ApiSources& sources, const Request& request, const Caller& caller) {
  MUSTER_ANSWER(
      Body body,
      Body::read(request, with_setting_fields({"model", "tasks", "limit", "subset", "num_fewshot",
                                               "default_fewshot", "redundancy", "private"})));
  pb::JobRequest asked = read_request(body, 0);
  MUSTER_ANSWER_CHECK(body);
  MUSTER_ANSWER(const auto now, pool_now(sources));
  check_model(asked, body);  // What `body` refuses from here on is told, as an answer.
  check_settings(asked, body);
  choose_task_source(sources, asked);
  // Only a coordinator can check and count lm-eval's tasks.
  const bool is_built_in = wire::route_of(asked).is_built_in();
  const Work work = is_built_in && check_tasks(asked, body) ? work_of(asked) : Work();
  check_shots(asked, body);
  MUSTER_ANSWER(const auto runs, runs_of_model(sources, asked.model(), caller));
  const pb::ModelPin* model = runs.empty() ? nullptr : &runs.front().model();
  const auto same = std::find_if(runs.begin(), runs.end(), [&](const pb::JobRow& row) {
    return asks_the_same(asked, row.request());
  });
  const Capacity capacity = capacity_of(*now, model);
  Json problems = Json::array();
  for (const FieldError& error : body.errors()) {
    problems.push_back({{"pointer", error.pointer}, {"detail", error.detail}});
  }
  const bool is_known = model != nullptr;
  return json_reply({{"model", is_known ? model_json(*model) : Json()},
                     {"bytes", is_known ? Json(model->bytes()) : Json()},
                     {"fits", is_known && capacity.machines > 0 ? Json(capacity.fits) : Json()},
                     {"problems", std::move(problems)},
                     {"template_warning", template_warning(asked, model)},
                     {"items", work.is_known ? Json(work.items) : Json()},
                     {"requests", work.requests ? Json(*work.requests) : Json()},
                     {"machines", capacity.machines},
                     {"idle", capacity.idle},
                     {"paused", capacity.paused},
                     {"has_paused_coordinator", capacity.has_paused_coordinator},
                     {"quorum_wait_s", quorum_wait_s(asked, capacity)},
                     {"seconds", seconds_of(*now, work, asked, capacity, runs)},
                     {"command", command_for(asked)},
                     {"same", same != runs.end() ? Json{{"job", same->job()},
                                                        {"run", same->run()},
                                                        {"state", job_state(*same)},
                                                        {"accepted_at_ms", same->accepted_at_ms()}}
                                                 : Json()}});
}

}  // namespace

void add_job_act_routes(Routes& routes, const ApiSources& sources) {
  using Act = Answer (*)(const ApiSources&, const Request&, const Caller&);
  const auto add = [&](const char* path, Act act) {
    routes.add("POST", path, [=](const Request& request, const Captured&) {
      return sources.accounts.answer(request, Right::kSessionOrToken, [&](const Caller& caller) {
        return act(sources, request, caller);
      });
    });
  };
  add("/jobs", submit);
  add("/estimates", estimate);
  for (const char* path : {"/jobs/{job}/cancel", "/jobs/{job}/runs/{run}/cancel"}) {
    routes.add_bare("POST", path, [=](const Request& request, const Captured& captured) {
      return sources.accounts.answer(request, Right::kSessionOrToken, [&](const Caller& caller) {
        return cancel(sources, captured, caller);
      });
    });
  }
}

}  // namespace muster::web
