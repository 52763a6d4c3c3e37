#include "web/api/find_run.h"

#include <algorithm>

#include "web/accounts/accounts.h"
#include "web/accounts/request_keys.h"
#include "web/http/json_reply.h"
#include "web/json/job_json.h"
#include "wire/job_state.h"
#include "wire/model/hidden_paths.h"
#include "wire/records/link_key.h"
#include "wire/route.h"

namespace muster::web {
namespace {

tl::expected<uint32_t, Problem> run_number(const std::string& text) {
  const bool is_number = !text.empty() && text.size() <= 9 && text.front() != '0' &&
                         std::all_of(text.begin(), text.end(),
                                     [](char digit) { return digit >= '0' && digit <= '9'; });
  if (!is_number)
    return problem(ProblemKind::kNotFound,
                   "'" + text + "' is not a run number. Runs are numbered from 1.");
  return static_cast<uint32_t>(std::stoul(text));
}

tl::expected<JobNow, Problem> find_run(const ApiSources& sources, const std::string& job,
                                       std::optional<uint32_t> number,
                                       const wire::JobViewer& viewer) {
  if (!is_id(job)) {
    return problem(ProblemKind::kNotFound,
                   "'" + job + "' is not a job id. A job id has 16 hex digits.");
  }
  MUSTER_ANSWER(auto row, sources.archive.run(job, number, viewer));
  if (row) return as_now(sources, std::move(*row));
  const std::string which =
      (number ? "run " + std::to_string(*number) + " of job '" : "job '") + job + "'";
  if (sources.accounts.policy().is_local())
    return problem(ProblemKind::kNotFound,
                   "No " + which + " is kept on this machine. It may have been removed.");
  return problem(
      ProblemKind::kNotFound,
      "This pool has no " + which +
          (viewer.is_visitor
               ? " that visitors can see. Sign in, or open the link that 'muster run' printed."
               : "."));
}

// The owners of the tokens that these keys of the run were made for, unless they are revoked or
// suspended.
Result<std::vector<wire::JobViewer>> researchers_of_links(const ApiSources& sources,
                                                          std::string_view keys,
                                                          const pb::PoolRow& pool,
                                                          const pb::JobRow& run) {
  std::vector<wire::JobViewer> researchers;
  for (const std::string& id :
       wire::tokens_of_link_keys(keys, pool.link_secret(), run.job(), run.run())) {
    MUSTER_TRY(const auto token, sources.accounts.token_archive.find(id));
    if (token && token->revoked_at_ms() == 0 && !token->is_suspended())
      researchers.push_back({.name = token->owner()});
  }
  return researchers;
}

// The texts that these keys open. A key that opens none is not the run's.
Result<wire::TextAccess> access_by_link(const ApiSources& sources, std::string_view keys,
                                        const pb::JobRow& run) {
  if (keys.empty()) return wire::TextAccess::kNone;
  MUSTER_TRY(const pb::PoolRow pool, sources.archive.pool());
  if (wire::has_link_key(keys, pool.link_secret(), run.job())) return wire::owner_access(run);
  MUSTER_TRY(const auto researchers, researchers_of_links(sources, keys, pool, run));
  const auto owns = [&](const wire::JobViewer& viewer) { return wire::is_owner(viewer, run); };
  // A link may be passed on, so it shows no gated data, even of the researcher's own upload.
  return std::ranges::any_of(researchers, owns) ? wire::TextAccess::kUngated
                                                : wire::TextAccess::kNone;
}

}  // namespace

// A run as it is now: of one that goes on the last look says more than its row.
// Only the stored row is sure to have all tasks and their scores.
JobNow as_now(const ApiSources& sources, pb::JobRow row) {
  const auto now = sources.now();
  if (now && !wire::is_over(row.state())) {
    const auto live = now->jobs.find(row.job());
    if (live != now->jobs.end() && live->second.row.run() == row.run()) {
      JobNow job = live->second;
      if (job.row.has_abridged()) job.row.mutable_request()->Swap(row.mutable_request());
      job.row.mutable_partial()->Swap(row.mutable_partial());
      job.row.mutable_submitters()->Swap(row.mutable_submitters());
      job.row.clear_abridged();
      return job;
    }
  }
  return {.row = std::move(row)};
}

Status add_reported_metrics(io::Archive& archive, Json& jobs) {
  constexpr size_t kMaxReports = 50, kMaxMetrics = 16'384;
  size_t reports = 0, metrics = 0;
  for (Json& job : jobs) {
    if (job["uploaded"] != true || job["state"] != "done" || job.contains("upload_scores"))
      continue;
    MUSTER_TRY(auto stored,
               archive.report(job["job"].get<std::string>(), job["run"].get<uint32_t>()));
    if (!stored) continue;
    const size_t count = stored->report.metrics.size();
    stored->report.metrics.resize(std::min(count, kMaxListedScores));
    job["reported_metrics"] = report_json(stored->report, stored->at_ms)["metrics"];
    if (count > kMaxListedScores) job["more_scores"] = count - kMaxListedScores;
    metrics += count;
    if (++reports == kMaxReports || metrics >= kMaxMetrics) break;
  }
  return {};
}

std::optional<io::Archive::Place> read_run_name(const std::string& text) {
  const size_t dot = std::min(text.find('.'), text.size());
  const std::string job = text.substr(0, dot), run = text.substr(std::min(dot + 1, text.size()));
  const bool is_number =
      !run.empty() && run.size() <= 9 && run.find_first_not_of("0123456789") == std::string::npos;
  if (!is_id(job) || !is_number) return std::nullopt;
  return io::Archive::Place{.job = job, .number = std::stoull(run)};
}

wire::JobViewer job_viewer(const std::optional<Caller>& caller) {
  if (!caller) return wire::JobViewer::visitor();
  const bool is_operator = caller->person.role == io::PersonRole::kOperator;
  return {.sees_all = is_operator,
          .name = caller->person.name,
          .is_visitor = !is_operator && caller->person.name.empty()};
}

wire::JobViewer job_viewer(const ApiSources& sources, const std::optional<Caller>& caller,
                           std::string_view link_keys) {
  wire::JobViewer viewer = job_viewer(caller);
  if (!viewer.is_visitor || link_keys.empty()) return viewer;
  viewer.has_link = [&sources, keys = std::string(link_keys)](const pb::JobRow& run) {
    return access_by_link(sources, keys, run).value_or(wire::TextAccess::kNone) !=
           wire::TextAccess::kNone;
  };
  return viewer;
}

tl::expected<wire::JobViewer, Problem> job_viewer(const ApiSources& sources,
                                                  const Request& request) {
  auto caller = sources.accounts.who(request);
  if (!caller && caller.error().kind != ProblemKind::kSignIn)
    return to_problem(std::move(caller).error());
  return job_viewer(sources, caller.value_or(std::nullopt), request.field(kLinkKeysField));
}

wire::JobViewer viewer_or_visitor(const ApiSources& sources, const Request& request) {
  return job_viewer(sources, request).value_or(wire::JobViewer::visitor());
}

tl::expected<JobNow, Problem> find_run(const ApiSources& sources, const Captured& captured,
                                       const Request& request) {
  MUSTER_ANSWER(const wire::JobViewer viewer, job_viewer(sources, request));
  return find_run(sources, captured, viewer);
}

tl::expected<JobNow, Problem> find_run(const ApiSources& sources, const Captured& captured,
                                       const wire::JobViewer& viewer) {
  const auto run = captured.find("run");
  if (run == captured.end()) return find_run(sources, captured.at("job"), std::nullopt, viewer);
  MUSTER_ANSWER(const uint32_t number, run_number(run->second));
  return find_run(sources, captured.at("job"), number, viewer);
}

tl::expected<JobNow, Problem> find_run(const ApiSources& sources, const std::string& text,
                                       const wire::JobViewer& viewer) {
  const size_t dot = std::min(text.find('.'), text.size());
  MUSTER_ANSWER(const uint32_t number, run_number(text.substr(std::min(dot + 1, text.size()))));
  return find_run(sources, text.substr(0, dot), number, viewer);
}

tl::expected<std::optional<Caller>, Problem> reader_of(const ApiSources& sources,
                                                       const Request& request,
                                                       const pb::JobRow& run) {
  if (!wire::may_have_restricted_texts(run)) return std::optional<Caller>();
  MUSTER_ANSWER(auto caller, sources.accounts.who(request));
  return with_link_keys(std::move(caller), request.field(kLinkKeysField));
}

std::optional<Caller> with_link_keys(std::optional<Caller> caller, std::string_view keys) {
  if (keys.empty()) return caller;
  if (!caller) caller = Caller();  // Without a name, it owns nothing.
  caller->link_keys = keys;
  return caller;
}

Result<wire::TextAccess> text_access_of(const ApiSources& sources,
                                        const std::optional<Caller>& caller,
                                        const pb::JobRow& run) {
  if (!caller) return wire::text_access(wire::JobViewer::visitor(), run, {});
  MUSTER_TRY(const pb::PoolRow pool, sources.archive.pool());
  const wire::TextAccess access = wire::text_access(job_viewer(caller), run, pool);
  if (access != wire::TextAccess::kNone) return access;
  return access_by_link(sources, caller->link_keys, run);
}

Result<bool> is_link_of_first_submitter(const ApiSources& sources, std::string_view keys,
                                        const pb::JobRow& run) {
  if (keys.empty()) return false;
  MUSTER_TRY(const pb::PoolRow pool, sources.archive.pool());
  if (run.researcher().empty() || run.researcher() == "local")
    return wire::has_link_key(keys, pool.link_secret(), run.job());
  MUSTER_TRY(const auto researchers, researchers_of_links(sources, keys, pool, run));
  return std::ranges::any_of(
      researchers, [&](const wire::JobViewer& viewer) { return wire::may_see_paths(viewer, run); });
}

void set_tag(const Request& request, const pb::JobRow& run, Reply& reply) {
  set_tag(request, reply);
  if (wire::may_have_restricted_texts(run)) make_private(reply);
}

void hide_path(const std::optional<Caller>& caller, pb::JobRow& run) {
  wire::mark_readable_options(job_viewer(caller), run);
  if (wire::may_see_paths(job_viewer(caller), run)) return;
  wire::hide_paths(run);
  if (run.model().shared().owners().empty()) return;
  // The names of lenders are not public either.
  run.mutable_model()->mutable_shared()->clear_owners();
  run.mutable_model()->mutable_shared()->add_owners("OWNERS");
}

tl::expected<RunTask, Problem> find_task(const ApiSources& sources, const pb::JobRow& run,
                                         const std::string& task,
                                         const std::optional<Caller>& caller) {
  MUSTER_ANSWER(const wire::TextAccess access, text_access_of(sources, caller, run));
  MUSTER_ANSWER(auto found, find_run_task(sources.archive, run, task, access));
  if (!found) return problem(ProblemKind::kNotFound, "This run has no task '" + task + "'.");
  if (!found->is_kept && wire::has_all_answers(run)) {
    return problem(
        ProblemKind::kGone,
        "This run has no per-item results, because an earlier release of muster ran it.");
  }
  return std::move(*found);
}

tl::expected<results::RunItems, Problem> find_run_items(const ApiSources& sources,
                                                        const std::string& name,
                                                        const wire::JobViewer& viewer) {
  MUSTER_ANSWER(JobNow job, find_run(sources, name, viewer));
  if (job.row.state() != pb::JOB_STATE_DONE) {
    return problem(ProblemKind::kConflict,
                   "Run " + name + " has no results. Its state is " + job_state(job.row) + ".");
  }
  MUSTER_ANSWER(auto marks, sources.archive.marks(job.row.job(), job.row.run()));
  if (marks.empty()) {
    return problem(
        ProblemKind::kGone,
        "Run " + name + " has no per-item results, because an earlier release of muster ran it.");
  }
  return results::RunItems{std::move(job.row), std::move(marks)};
}

}  // namespace muster::web
