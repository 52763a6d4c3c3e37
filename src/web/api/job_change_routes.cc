// The routes that rename a run, make it private, publish it and remove it. The pool's server makes
// each change.
#include "web/accounts/accounts.h"
#include "web/api/api.h"
#include "web/api/find_run.h"
#include "web/api/submitted_settings.h"
#include "web/http/json_reply.h"
#include "web/request/body.h"
#include "wire/runs/audience.h"
#include "wire/runs/submitters.h"

namespace muster::web {
namespace {

// Each change makes the website read the leaderboard again, and open pages their data.
constexpr Rate kRunChanges{"change by", 1, 120};

tl::expected<pb::JobRow, Problem> find_changeable_run(const ApiSources& sources,
                                                      const Captured& captured,
                                                      const Caller& caller) {
  const wire::JobViewer viewer = job_viewer(caller);
  MUSTER_ANSWER(JobNow job, find_run(sources, captured, viewer));
  if (!wire::may_change(viewer, job.row)) {
    return problem(ProblemKind::kForbidden, "Only the run's owner and operators can change it.");
  }
  if (!sources.accounts.acts().change_job) {
    return problem(ProblemKind::kForbidden, "These runs are read-only.");
  }
  MUSTER_ANSWER_DONE(sources.accounts.spend(kRunChanges, caller.person.id));
  return std::move(job.row);
}

// `action` is for the audit log. An operator who submitted the run acts as its submitter, so that
// a shared run stays for the others.
tl::expected<pb::ChangeJobReply, Problem> send_change(const ApiSources& sources,
                                                      const Caller& caller, const pb::JobRow& run,
                                                      pb::ChangeJob change, const char* action) {
  change.set_job(run.job());
  const bool acts_as_operator = wire::changes_publication(change) && job_viewer(caller).sees_all;
  if (!acts_as_operator && wire::is_submitter(caller.person.name, run))
    change.set_acting_for(caller.person.name);
  auto done = sources.accounts.acts().change_job(change);
  if (!done) return refusal(done.error());
  MUSTER_ANSWER_DONE(sources.accounts.note(caller, action, run.job(), run.model().name()));
  return *std::move(done);
}

Answer patch_run(const ApiSources& sources, const Request& request, const Captured& captured,
                 const Caller& caller) {
  MUSTER_ANSWER(Body body,
                Body::read(request, {"name", "private", "published", "scores_published"}));
  const std::string name = read_own_run_name(body);
  if (body.has("private") && !body.flag("private")) {
    body.refuse("private", "A private run cannot be made public.");
  }
  const bool publishes = body.has("published") && body.flag("published");
  const bool publishes_scores = body.has("scores_published") && body.flag("scores_published");
  if ((publishes || publishes_scores) && body.has("private"))
    body.refuse("published", "A private run cannot be published.");
  MUSTER_ANSWER_CHECK(body);
  MUSTER_ANSWER(const pb::JobRow run, find_changeable_run(sources, captured, caller));
  pb::ChangeJob change;
  if (body.has("private") && !run.request().is_private()) {  // First, because it may be refused.
    change.set_make_private(true);
    MUSTER_ANSWER_DONE(send_change(sources, caller, run, change, "job.private"));
  }
  if (body.has("published") || body.has("scores_published")) {
    change.set_run(run.run());
    change.set_publish(publishes);
    if (publishes_scores && !publishes) change.set_publish_scores(true);
    MUSTER_ANSWER_DONE(
        send_change(sources, caller, run, change,
                    publishes || publishes_scores ? "job.publish" : "job.unpublish"));
  }
  if (body.has("name")) {
    change.set_run(run.run());
    change.set_name(name);
    MUSTER_ANSWER_DONE(send_change(sources, caller, run, change, "job.rename"));
  }
  MUSTER_ANSWER(const Json json, run_detail(sources, captured, caller));
  return json_reply(json);
}

Answer delete_run(const ApiSources& sources, const Captured& captured, const Caller& caller) {
  MUSTER_ANSWER(const pb::JobRow run, find_changeable_run(sources, captured, caller));
  pb::ChangeJob change;
  change.set_run(run.run());
  change.set_remove(true);
  // The pool's own researcher token belongs to every operator's account.
  if (caller.person.role == io::PersonRole::kOperator && wire::is_submitter("local", run) &&
      !wire::is_submitter("", run))
    change.set_acting_for("local");
  MUSTER_ANSWER(const auto done, send_change(sources, caller, run, change, "job.remove"));
  return json_reply({{"kept_for_others", done.shared_runs() > 0}});
}

}  // namespace

void add_job_change_routes(Routes& routes, const ApiSources& sources) {
  constexpr const char* kPath = "/jobs/{job}/runs/{run}";
  routes.add("PATCH", kPath, [=](const Request& request, const Captured& captured) {
    return sources.accounts.answer(request, Right::kSessionOrToken, [&](const Caller& caller) {
      return patch_run(sources, request, captured, caller);
    });
  });
  routes.add_bare("DELETE", kPath, [=](const Request& request, const Captured& captured) {
    return sources.accounts.answer(request, Right::kSessionOrToken, [&](const Caller& caller) {
      return delete_run(sources, captured, caller);
    });
  });
}

}  // namespace muster::web
