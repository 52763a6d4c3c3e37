#include "cli/jobs/run_sweep.h"

#include <algorithm>
#include <chrono>
#include <functional>
#include <optional>
#include <utility>
#include <vector>

#include "base/cause.h"
#include "cli/jobs/arithmetic.h"
#include "cli/jobs/served_job.h"
#include "cli/jobs/submit_job.h"
#include "cli/jobs/sweep.h"
#include "cli/output/invocation.h"
#include "wire/route.h"
#include "wire/runs/experiment.h"

namespace muster::cli {
namespace {

using SweepClock = std::chrono::steady_clock;

// A retry with --share_weights hashes the files again, so retries back off.
constexpr std::chrono::seconds kFirstSubmitRetry{2}, kLastSubmitRetry{30};
// How long a temporary refusal is retried while no job of the sweep runs. The server keeps the
// space of an upload reserved for 2 minutes, even after its job has ended.
constexpr std::chrono::minutes kMaxIdleSubmitWait{5};

// Each model has a job for each plan, so the variants of one model are adjacent.
std::vector<SweepJob> jobs_of_plans(const std::vector<RunPlan>& plans) {
  std::vector<SweepJob> jobs;
  std::vector<std::string> members;  // Of the group that --name gives.
  const std::vector<std::string>& typed = plans.front().typed_models;
  for (const std::string& model : plans.front().models) {
    size_t variants = 0;
    for (size_t index = 0; index < plans.size(); ++index) {
      const RunPlan& plan = plans[index];
      if (!plan.is_for(model)) continue;
      jobs.push_back({.model = model,
                      .part = plan.part,
                      .plan = index,
                      .variant = plan.variant,
                      .prompt = plan.prompt});
      jobs.back().typed_place =
          static_cast<size_t>(std::ranges::find(typed, model) - typed.begin());
      if (plan.part > 0) continue;
      members.push_back(model.substr(0, model.find_last_not_of('/') + 1));
      if (!plan.variant.is_null()) members.back() += "/v" + std::to_string(++variants);
    }
  }
  const auto names = wire::sweep_run_names(plans.front().run.name, members, plans.back().part + 1);
  for (size_t i = 0; i < jobs.size(); ++i) jobs[i].run_name = names[i];
  return jobs;
}

// A model's first job also checks the later ones, so that nothing is uploaded for half a command.
Result<PinnedJob> pin_sweep_job(client::PoolClient& pool, const std::vector<RunPlan>& plans,
                                const SweepJob& job) {
  for (size_t later = job.plan + 1; later < plans.size(); ++later) {
    if (!plans[later].is_for(job.model)) continue;
    if (plans[later].part == 0) break;
    MUSTER_TRY(PinnedJob pinned, pin_job(plans[later], job.model));
    MUSTER_TRY_STATUS(choose_arithmetic(pool, pinned.request));
    MUSTER_TRY_STATUS(check_task_names(pool, plans[later], pinned.request));
  }
  MUSTER_TRY(PinnedJob own, pin_job(plans[job.plan], job.model));
  MUSTER_TRY_STATUS(choose_arithmetic(pool, own.request));
  return own;
}

// Submits the jobs of a sweep in order, and polls those that are running in between.
class SweepSubmitter {
 public:
  SweepSubmitter(client::PoolClient& pool, const std::vector<RunPlan>& plans, Sweep& sweep)
      : pool_(pool), plans_(plans), sweep_(sweep), served_(pool, sweep) {}

  // An error means that the whole sweep ends.
  Status submit_all() {
    for (SweepJob& job : sweep_.jobs()) {
      if (job.error) continue;
      Status accepted = submit_when_possible(job);
      if (sweep_.is_single()) return accepted;
      if (accepted) {
        has_reached_pool_ = true;
        busy_at_ = SweepClock::now();
      } else if (accepted.error().code == Code::kInterrupted || InterruptScope::is_interrupted()) {
        return sweep_.pause();  // It returns the message for the user.
      } else if (accepted.error().code == Code::kUnavailable) {
        return fail(accepted.error());
      } else {
        sweep_.on_error(job, accepted.error());
      }
      if (SweepClock::now() < next_poll_ && !InterruptScope::is_interrupted()) continue;
      MUSTER_TRY_STATUS(sweep_.poll());
      next_poll_ = SweepClock::now() + std::chrono::seconds(2);
    }
    return {};
  }

 private:
  Status submit_when_possible(SweepJob& job) {
    if (plans_[job.plan].served) return served_.run(plans_[job.plan], job);
    sweep_.clear_progress();
    MUSTER_TRY(PinnedJob pinned, pin_sweep_job(pool_, plans_, job));
    job.names = std::move(pinned.names);
    job.submit_for_thinking = with_found_thinking(job, pinned.request);
    for (auto delay = kFirstSubmitRetry;; delay = std::min(2 * delay, kLastSubmitRetry)) {
      Status accepted =
          submit_job(pool_, plans_[job.plan], pinned.request, [&](const pb::JobRequest& request) {
            const bool has_template = !request.lm_eval().template_files().empty();
            job.submit_fallback = has_template ? client_build(job, pinned.request) : nullptr;
            return sweep_.submit(job, request);
          });
      if (accepted || !is_worth_waiting(accepted.error())) return accepted;
      pool_.on_news("the remaining models will be submitted later, so keep this command running: " +
                    accepted.error().message);
      MUSTER_TRY_STATUS(wait_for_a_job_to_end(delay));
    }
  }

  // Release 3 built every job with a directory's template on the client, so those commands must
  // not depend on the coordinator's data and limits. The result outlives this object.
  std::function<Status()> client_build(SweepJob& job, const pb::JobRequest& pinned) const {
    return [&pool = pool_, &plan = plans_[job.plan], &sweep = sweep_, &job, pinned] {
      return submit_built_here(
          pool, plan, pinned, "the coordinator could not build job " + job.row.job(),
          [&](const pb::JobRequest& request) { return sweep.submit(job, request); });
    };
  }

  // Some fine-tunes think although their template and tokenizer name no format, so only their
  // replies show it. The result outlives this object.
  std::function<Status(const std::string&)> with_found_thinking(
      SweepJob& job, const pb::JobRequest& pinned) const {
    return [&pool = pool_, &plan = plans_[job.plan], &sweep = sweep_, &job,
            again = pinned](const std::string& marker) mutable {
      again.mutable_lm_eval()->set_found_think_end(marker);
      job.early_scores = {};
      return submit_job(pool, plan, again,
                        [&](const pb::JobRequest& request) { return sweep.submit(job, request); });
    };
  }

  bool is_worth_waiting(const Error& error) {
    if (sweep_.is_single()) return false;
    if (sweep_.running() > 0) busy_at_ = SweepClock::now();
    if (error.code == Code::kUnavailable) return has_reached_pool_;
    if (error.cause == Cause::kJobQuota) return true;
    const bool may_pass =
        error.cause == Cause::kPoolFull || (error.code == Code::kTryLater && has_reached_pool_);
    return may_pass && SweepClock::now() - busy_at_ < kMaxIdleSubmitWait;
  }

  Status wait_for_a_job_to_end(std::chrono::seconds timeout) {
    const size_t running = sweep_.running();
    const auto end = SweepClock::now() + timeout;
    while (sweep_.running() == running && SweepClock::now() < end) {
      MUSTER_TRY_STATUS(sweep_.pause());
      MUSTER_TRY_STATUS(sweep_.poll());
    }
    return {};
  }

  client::PoolClient& pool_;
  const std::vector<RunPlan>& plans_;
  Sweep& sweep_;
  ServedJobs served_;
  bool has_reached_pool_ = false;
  SweepClock::time_point busy_at_ = SweepClock::now(), next_poll_;
};

}  // namespace

Status run_sweep(client::PoolClient& pool, const std::vector<RunPlan>& plans,
                 const JobOutput& output, const RecordedCommand& command) {
  Sweep sweep(pool, output, jobs_of_plans(plans));
  sweep.record_as(command, plans.front().run.name);
  MUSTER_TRY_STATUS(SweepSubmitter(pool, plans, sweep).submit_all());
  MUSTER_TRY_STATUS(sweep.wait());
  return sweep.conclude();
}

Status submit_and_detach(client::PoolClient& pool, const std::vector<RunPlan>& plans, bool json,
                         const RecordedCommand& command) {
  Sweep sweep(pool, {.json = json, .prints_ids = true}, jobs_of_plans(plans));
  sweep.record_as(command, plans.front().run.name);
  std::optional<Error> limit;
  for (SweepJob& job : sweep.jobs()) {
    if (InterruptScope::is_interrupted()) return sweep.pause();
    if (job.error) continue;
    if (limit) {
      sweep.on_error(job, *limit);
      continue;
    }
    const auto submit = [&](const pb::JobRequest& request) {
      if (wire::route_of(request).scored_by == wire::ScoredBy::kClient)
        pool.on_news("to compute the metrics, add --score_locally to 'muster results'");
      return sweep.submit(job, request);
    };
    Status accepted = pin_sweep_job(pool, plans, job).and_then([&](const PinnedJob& pinned) {
      return submit_job(pool, plans[job.plan], pinned.request, submit);
    });
    if (sweep.is_single()) return accepted;
    if (accepted) continue;
    const Error& error = accepted.error();
    if (error.code == Code::kUnavailable || error.code == Code::kInterrupted) return fail(error);
    sweep.on_error(job, error);
    if (error.cause == Cause::kJobQuota || error.cause == Cause::kPoolFull) {
      limit = {Code::kTryLater, "not submitted; run the command again later, or without --detach"};
    }
  }
  if (sweep.running() > 0)
    pool.on_news(quoted_command("results JOB... --wait") + " prints the summary");
  return sweep.exit_status();
}

}  // namespace muster::cli
