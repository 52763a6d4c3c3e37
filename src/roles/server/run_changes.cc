#include "roles/server/run_changes.h"

#include <algorithm>
#include <set>

#include "base/digest.h"
#include "base/name_key.h"
#include "wire/job_limits.h"
#include "wire/job_state.h"
#include "wire/runs/audience.h"
#include "wire/runs/run_name.h"
#include "wire/runs/submitters.h"
#include "wire/runs/unfinished_run.h"

namespace muster::roles::server {
namespace {

using JobRuns = std::vector<pb::JobRow>;

ReviseJob::Owners owners_of_run(const pb::JobRow& run) {
  return {run.run(), run.researcher(), wire::submitters_of(run)};
}

void give_run_name(const std::string& name, int64_t now_ms, pb::Submitter& submitter) {
  submitter.set_name(name);
  submitter.set_named_at_ms(name.empty() ? 0 : now_ms);
}

Status plan_renaming(const JobRuns& runs, const wire::JobViewer& viewer, const pb::ChangeJob& asked,
                     int64_t now_ms, ReviseJob& revision) {
  const std::string& name = asked.name();
  if (!name.empty()) MUSTER_TRY_STATUS(wire::check_run_name(name));
  revision.renames = !asked.is_reuse();
  for (const pb::JobRow& run : runs) {
    const int index = wire::submitter_index(viewer, run);
    if (index < 0 || (asked.run() != 0 && run.run() != asked.run())) continue;
    revision.owners.push_back(owners_of_run(run));
    give_run_name(name, now_ms, revision.owners.back().submitters[static_cast<size_t>(index)]);
  }
  return {};
}

Status plan_hiding(const JobRuns& runs, ReviseJob& revision) {
  std::set<std::string> researchers;
  for (const pb::JobRow& run : runs) {
    ReviseJob::Owners& owners = revision.owners.emplace_back(owners_of_run(run));
    owners.researcher = owners.submitters.front().researcher();
    for (const pb::Submitter& submitter : owners.submitters)
      researchers.insert(muster::key_of(submitter.researcher()));
  }
  revision.makes_private = true;
  if (researchers.size() == 1) return {};
  return fail(Code::kFailed, "job " + revision.job +
                                 " stays public, because several researchers have submitted it; "
                                 "remove it from your runs, and submit it again with --private");
}

// A run bears the name of the researcher who began it, so a later submitter does not decide.
Status plan_publishing(const JobRuns& runs, const wire::JobViewer& viewer,
                       const pb::ChangeJob& asked, ReviseJob& revision) {
  using Published = ReviseJob::Published;
  revision.publishes = asked.publish_scores() ? Published::kScores : Published::kNothing;
  if (asked.publish()) revision.publishes = Published::kTexts;
  bool has_run_of_other = false;
  for (const pb::JobRow& run : runs) {
    if (asked.run() != 0 && run.run() != asked.run()) continue;
    if (!viewer.sees_all && !is_same_name(viewer.name, run.researcher())) {
      has_run_of_other = true;
      continue;
    }
    MUSTER_TRY_STATUS(wire::check_publishable(run, asked));
    revision.owners.push_back(owners_of_run(run));
  }
  if (!has_run_of_other || !revision.owners.empty()) return {};
  return fail(Code::kPermission, "only the researcher who began a run of job " + asked.job() +
                                     ", or an operator, decides whether it is published");
}

// An operator who has not submitted the job removes it for everyone.
void plan_removal(const JobRuns& runs, const wire::JobViewer& viewer, uint32_t only_run,
                  ReviseJob& revision) {
  const auto is_own = [&](const pb::JobRow& run) { return wire::is_submitter(viewer.name, run); };
  const bool is_for_everyone = viewer.sees_all && std::ranges::none_of(runs, is_own);
  for (const pb::JobRow& run : runs) {
    if ((only_run != 0 && run.run() != only_run) || (!is_for_everyone && !is_own(run))) continue;
    ReviseJob::Owners owners = owners_of_run(run);
    std::erase_if(owners.submitters, [&](const pb::Submitter& submitter) {
      return is_for_everyone || is_same_name(submitter.researcher(), viewer.name);
    });
    // The row's researcher is public, so no other submitter takes that place.
    if (is_same_name(owners.researcher, viewer.name)) owners.researcher.clear();
    if (owners.submitters.empty()) {
      revision.removed.push_back(run.run());
    } else {
      revision.owners.push_back(std::move(owners));
    }
  }
}

Status check_changeable(const JobRuns& runs, const wire::JobViewer& viewer,
                        const pb::ChangeJob& asked) {
  const std::string& id = asked.job();
  if (runs.empty()) return fail(Code::kNotFound, "there is no job named '" + id + "'");
  if (std::ranges::none_of(runs, [&](const auto& run) { return wire::may_change(viewer, run); })) {
    return fail(Code::kPermission, "job " + id +
                                       " is another user's; only a researcher who has submitted "
                                       "it, or an operator, may change or remove it");
  }
  if (!asked.has_name() && std::ranges::any_of(runs, wire::is_running_snapshot)) {
    return fail(Code::kFailed,
                "job " + id + " is still running; wait for its end, or interrupt its command");
  }
  if (asked.has_name() || wire::is_over(runs.back().state())) return {};
  return fail(Code::kFailed, "job " + id +
                                 " is still running; wait for its end, or stop it with 'muster "
                                 "cancel " +
                                 id + "'");
}

}  // namespace

std::optional<ReviseJob> add_submitter(const pb::JobRow& run, const std::string& researcher,
                                       const std::string& name, int64_t now_ms) {
  ReviseJob::Owners owners = owners_of_run(run);
  const auto own = std::ranges::find_if(owners.submitters, [&](const pb::Submitter& submitter) {
    return is_same_name(submitter.researcher(), researcher);
  });
  if (own != owners.submitters.end()) {
    if (name.empty() || (own->name() == name && own->named_at_ms() >= now_ms)) return std::nullopt;
    give_run_name(name, now_ms, *own);
  } else {
    if (owners.submitters.size() >= wire::kMaxSubmitters) return std::nullopt;
    pb::Submitter& added = owners.submitters.emplace_back();
    added.set_researcher(researcher);
    give_run_name(name, now_ms, added);
  }
  return ReviseJob{.job = run.job(), .owners = {std::move(owners)}};
}

void continue_job(const pb::JobRow* latest, const JobHistory& history, pb::JobRow& run) {
  run.set_run(std::max(run.run(), history.last_run + 1));
  run.set_epoch(std::max(run.epoch(), history.last_epoch));
  if (history.is_private) run.mutable_request()->set_is_private(true);
  if (latest == nullptr) return;
  if (latest->submitters().empty() && is_same_name(latest->researcher(), run.researcher())) return;
  for (const pb::Submitter& submitter : wire::submitters_of(*latest))
    *run.add_submitters() = submitter;
}

Result<PlannedChange> plan_change(const std::vector<pb::JobRow>& runs,
                                  const wire::JobViewer& viewer, const pb::ChangeJob& asked,
                                  int64_t now_ms) {
  MUSTER_TRY_STATUS(check_changeable(runs, viewer, asked));
  PlannedChange plan;
  ReviseJob& revision = plan.revision;
  revision.job = asked.job();
  if (asked.has_name()) {
    MUSTER_TRY_STATUS(plan_renaming(runs, viewer, asked, now_ms, revision));
  } else if (asked.make_private()) {
    MUSTER_TRY_STATUS(plan_hiding(runs, revision));
  } else if (wire::changes_publication(asked)) {
    MUSTER_TRY_STATUS(plan_publishing(runs, viewer, asked, revision));
  } else if (asked.remove()) {
    plan_removal(runs, viewer, asked.run(), revision);
    plan.reply.set_shared_runs(static_cast<uint32_t>(revision.owners.size()));
  } else {
    return fail(Code::kInvalidArgument, "the request names no change that this server knows");
  }
  const size_t changed = revision.owners.size() + revision.removed.size();
  plan.reply.set_changed_runs(static_cast<uint32_t>(changed));
  if (changed > 0) return plan;
  return fail(Code::kNotFound,
              "you have no run " + std::to_string(asked.run()) + " of job " + asked.job());
}

std::string next_job_id(const std::string& id) {
  return sha256("after " + id).hex().substr(0, id.size());
}

}  // namespace muster::roles::server
