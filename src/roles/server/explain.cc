#include "roles/server/explain.h"

#include <algorithm>
#include <set>

#include "roles/server/found_jobs.h"
#include "roles/server/hidden_jobs.h"
#include "roles/server/lending/lending.h"
#include "roles/server/lending/suitability.h"
#include "roles/server/state/leaving.h"
#include "wire/failure.h"
#include "wire/runs/unfinished_run.h"
#include "wire/runs/waiting_words.h"
#include "wire/short_id.h"
#include "wire/wide_job.h"

namespace muster::roles::server {
namespace {

std::string items_of(const pb::JobRow& row) {
  return std::to_string(row.settled_items()) + " of " + std::to_string(row.total_items()) +
         " items settled";
}

std::string limited_by(const std::string& limit) { return limit.empty() ? "" : "; " + limit; }

std::string explain_running(const Situation& pool, const JobTable::Job& job,
                            const wire::JobViewer& viewer) {
  const pb::JobRow& row = job.row;
  if (row.run() == 0) return "waits for the database: the job is accepted once it is stored";
  if (!job.cannot_write.empty()) return "waits: " + job.cannot_write;
  if (waiting_cause(row) == Cause::kCoordinatorRefused) return row.reason();
  if (row.coordinator().empty() && !job.is_queued()) {
    if (has_paused_coordinator(pool.nodes, pool.standings))
      return std::string("waits: ") + wire::kCoordinatorIsPaused;
    return "waits for a coordinator: none is connected";
  }
  if (!row.reason().empty()) {
    pb::JobRow shown = wire::without_tasks(row);
    wire::hide_jobs_ahead(viewer, shown);
    return "waits: " + wire::reason_with_queue(shown);
  }
  return "running: " + items_of(row) + ", " + std::to_string(pool.loans.lent(row.job()).size()) +
         " machines lent" + limited_by(row.activity().limit());
}

std::string explain_over(const pb::JobRow& row) {
  if (row.state() == pb::JOB_STATE_DONE)
    return "done: " + items_of(row) + limited_by(row.result().timeline().limit());
  if (wire::is_snapshot(row)) return row.reason();
  return row.state() == pb::JOB_STATE_FAILED ? "failed: " + row.reason() : "cancelled";
}

std::string explain_node(const Situation& pool, const std::string& machine, const Nodes::Node& node,
                         const wire::JobViewer& viewer) {
  const std::string state = state_of(pool, machine, node, viewer);
  if (!node.store_problem.empty()) return state + "; cannot store: " + node.store_problem;
  if (pool.standings.is_quarantined(machine)) return state + pool.standings.explain(machine);
  const std::string why = WhyIdle(pool, viewer).of(machine, node);
  return why.empty() ? state : state + "; " + why;
}

void explain_machine(const Situation& pool, const std::string& machine,
                     const wire::JobViewer& viewer, pb::WhyReply& reply) {
  reply.set_what(machine);
  const Nodes::Node* node = pool.nodes.find(machine);
  std::string now = node == nullptr ? "not connected" : explain_node(pool, machine, *node, viewer);
  if (const auto refused = pool.nodes.refused().find(machine);
      refused != pool.nodes.refused().end())
    now += "; refused: " + refused->second.why;
  if (const Status may = pool.standings.may_be_here(machine); !may)
    now += "; " + may.error().message;
  reply.set_now(now + pool.standings.explain_refusals(machine));
}

pb::WhyReply failure(Code code, const std::string& why) {
  pb::WhyReply reply;
  *reply.mutable_failure() = to_failure({code, why});
  return reply;
}

std::string cannot_read(const Error& error) {
  return "the database cannot be read: " + error.message;
}

pb::WhyReply nothing_named(const std::string& what, const Result<FoundJobs>& found) {
  if (!found) return failure(found.error().code, cannot_read(found.error()));
  return failure(Code::kNotFound, "there is no job or machine named '" + what + "'");
}

}  // namespace

WhyIdle::WhyIdle(const Situation& pool, const wire::JobViewer& viewer) : pool_(pool) {
  if (pool.jobs.live().empty()) return;
  example_job_ = *std::ranges::min_element(
      pool.jobs.live(), {}, [&](const std::string& id) { return pool.jobs.at(id).is_queued(); });
  hides_job_ = find_visible(pool.jobs, example_job_, viewer) == nullptr;
}

std::string WhyIdle::of(const std::string& machine, const Nodes::Node& node) const {
  const std::string lapse = pool_.standings.store(machine).lapse_of(),
                    idle = without_work(machine, node);
  return lapse + (lapse.empty() || idle.empty() ? "" : "; ") + idle;
}

std::string WhyIdle::without_work(const std::string& machine, const Nodes::Node& node) const {
  const bool is_busy = !pool_.loans.job_of(machine).empty();
  if (pool_.standings.is_quarantined(machine) || is_busy) return "";
  if (node.hello.role_flag() == pb::ROLE_FLAG_COORDINATOR) return "";
  if (!may_compute(pool_, machine, node)) return "it never computes (--role storage)";
  if (pool_.standings.is_paused(machine)) return "it is paused";
  if (is_leaving(pool_.nodes, pool_.standings, machine)) return "it gets no new work";
  if (!pool_.loans.is_known(machine)) return "it has not yet reported which job it is working on";
  return why_not_lent(machine, node);
}

// It may compute. The first job tells why it does not.
std::string WhyIdle::why_not_lent(const std::string& machine, const Nodes::Node& node) const {
  const auto& live = pool_.jobs.live();
  if (live.empty()) return "no job is running";
  if (hides_job_) return "no job needs it";
  const std::string& id = example_job_;
  const std::string job = "job " + short_id(id);
  if (pool_.jobs.at(id).row.coordinator().empty()) return job + " has no coordinator";
  if (const Status can = can_serve(node, pool_.jobs.at(id).row.model()); !can) {
    return "it cannot run " + job + ": it " + can.error().message;
  }
  if (pool_.loans.has_released(id, machine)) {
    return pool_.loans.is_unable(id, machine) ? "it could not load or run the model of " + job
                                              : job + " has no more work for it";
  }
  return job + " needs no more machines";
}

std::string state_of(const Situation& pool, const std::string& machine, const Nodes::Node& node,
                     const wire::JobViewer& viewer) {
  if (node.hello.role_flag() == pb::ROLE_FLAG_COORDINATOR)
    return pool.standings.is_paused(machine) ? "coordinator, paused" : "coordinator";
  const std::string stores = pool.view.describe(machine);
  const std::string& job = pool.loans.job_of(machine);
  std::string works;
  if (!job.empty())
    works = find_visible(pool.jobs, job, viewer) == nullptr ? "busy" : "lent to " + short_id(job);
  if (pool.standings.is_quarantined(machine)) works = "quarantined";
  if (works.empty() && stores.empty()) works = "idle";
  const std::string both = stores + (works.empty() || stores.empty() ? "" : ", ") + works;
  if (is_leaving(pool.nodes, pool.standings, machine)) return both + ", leaving";
  return both + (pool.standings.is_paused(machine) ? ", paused" : "");
}

std::set<std::string> machines_named(const Situation& pool, const std::string& prefix) {
  std::set<std::string> machines;
  for (std::string& machine : pool.standings.named(prefix)) machines.insert(std::move(machine));
  const auto add = [&](const std::string& machine) {
    if (!prefix.empty() && machine.starts_with(prefix)) machines.insert(machine);
  };
  for (const auto& [machine, node] : pool.nodes.all()) add(machine);
  for (const auto& [machine, refused] : pool.nodes.refused()) add(machine);
  return machines;
}

std::optional<FindJobs> search_for(const Situation& pool, const std::string& what,
                                   const wire::JobViewer& viewer) {
  if (what.empty() || find_visible(pool.jobs, what, viewer) != nullptr) return std::nullopt;
  FindJobs search{.named = what};
  const auto machines = machines_named(pool, what);
  if (machines.size() == 1) search.machine = *machines.begin();
  return search;
}

pb::WhyReply explain(const Situation& pool, const Reasons& reasons, const std::string& what,
                     const Result<FoundJobs>& found, const wire::JobViewer& viewer) {
  const FoundJobs before = found.value_or(FoundJobs());
  const auto jobs = jobs_named(pool.jobs, before, what, viewer);
  const auto machines = machines_named(pool, what);
  if (jobs.size() + machines.size() > 1) {
    return failure(Code::kInvalidArgument,
                   "this prefix matches several jobs or machines; give more characters");
  }
  pb::WhyReply reply;
  if (machines.size() == 1) {
    explain_machine(pool, *machines.begin(), viewer, reply);
    reasons.list_machine(*machines.begin(), before.reasons_of_machine, reply);
    hide_jobs(pool.jobs, viewer, reply);
    if (!found) reply.set_now(reply.now() + "; " + cannot_read(found.error()));
    return reply;
  }
  if (jobs.empty()) return nothing_named(what, found);
  reply.set_what(*jobs.begin());
  if (const JobTable::Job* job = pool.jobs.find(reply.what())) {
    reply.set_now(explain_running(pool, *job, viewer));
    if (!found) reply.set_now(reply.now() + "; " + cannot_read(found.error()));
    reasons.list_job(reply.what(), reply);
    return reply;
  }
  reply.set_now(explain_over(*row_of(before, reply.what())));
  for (const pb::Reason& reason : before.reasons) *reply.add_reasons() = reason;
  return reply;
}

}  // namespace muster::roles::server
