#include "roles/server/calls.h"

#include <algorithm>
#include <set>

#include "base/cause.h"
#include "base/probe.h"
#include "roles/revised_row.h"
#include "roles/server/explain.h"
#include "roles/server/found_jobs.h"
#include "roles/server/hidden_jobs.h"
#include "roles/server/job_request.h"
#include "roles/server/lending/demand.h"
#include "roles/server/lending/least_busy.h"
#include "roles/server/lending/suitability.h"
#include "roles/server/listings.h"
#include "roles/server/lm_eval_request.h"
#include "roles/server/machine_calls.h"
#include "roles/server/permissions.h"
#include "roles/server/run_changes.h"
#include "roles/server/state/client_replies.h"
#include "roles/server/state/job_row.h"
#include "roles/server/state/leaving.h"
#include "roles/server/stored_result.h"
#include "roles/server/weights_access.h"
#include "wire/envelope.h"
#include "wire/job_state.h"
#include "wire/model/hidden_paths.h"
#include "wire/model/model_needs.h"
#include "wire/most_asked.h"
#include "wire/release.h"
#include "wire/route.h"
#include "wire/runs/redundancy.h"
#include "wire/runs/run_name.h"
#include "wire/runs/submitters.h"
#include "wire/runs/waiting_words.h"
#include "wire/task_options.h"

namespace muster::roles::server {
namespace {

constexpr const char* kBeingUpdated = "that job is being updated; try again";
constexpr uint32_t kDefaultRedundancy = 2;

// The call of a submission whose model is known: it needs no look-up any more.
pb::Envelope pinned(const Submission& submission, const pb::ModelPin& pin) {
  pb::Envelope call;
  *call.mutable_from() = address(pb::ROLE_CLIENT, submission.client);
  *call.mutable_holder() = submission.holder;
  *call.mutable_submit() = submission.submit;
  *call.mutable_submit()->mutable_request()->mutable_directory_pin() = pin;
  return call;
}

Error lacks_lm_eval() {
  return {Code::kUnsupported, "the pool's coordinator does not have lm-eval", Cause::kNeedsClient};
}

// For a request whose model must be looked up.
Error no_coordinator(const Situation& pool) {
  if (has_paused_coordinator(pool.nodes, pool.standings)) {
    return {Code::kTryLater,
            std::string(wire::kCoordinatorIsPaused) +
                "; its owner or an operator can end that with 'muster machine resume'",
            Cause::kNoCoordinator};
  }
  const WaitReason wait = pool.nodes.coordinator_wait();
  if (wait.cause == Cause::kCoordinatorRefused)
    return {Code::kTryLater, wait.text + " before the job can be accepted", wait.cause};
  return {Code::kTryLater,
          "no coordinator is connected to look the model up; start one with 'muster coordinator' "
          "and try again",
          Cause::kNoCoordinator};
}

// What is asked for, with what it leaves to the server.
pb::JobRequest complete(pb::JobRequest request) {
  if (request.redundancy() == 0) request.set_redundancy(kDefaultRedundancy);
  if (request.quorum_wait_ms() == 0) request.set_quorum_wait_ms(wire::kDefaultQuorumWaitMs);
  return request;
}

// Whether the request gets the stored run instead of a new one.
bool stands_for(const Situation& pool, const pb::JobRow& run, const pb::JobRequest& request) {
  // The finished part of a local sweep that release 3 began has no setup.
  const std::string& setup = run.request().setup();
  return !request.force() && (setup.empty() || setup == request.setup()) &&
         is_result_sufficient(pool, run);
}

// Whoever cancels what he may have cancelled already: the answer may have been lost with a server.
bool is_cancelled_for(const pb::Envelope& call, const pb::JobRow* latest) {
  if (latest == nullptr || latest->state() != pb::JOB_STATE_CANCELLED) return false;
  const uint32_t run = call.cancel_job().run();
  return (run == 0 || run == latest->run()) && may_cancel(acting_holder(call), *latest).has_value();
}

pb::Envelope cancelled(const pb::Envelope& call) {
  pb::Envelope reply = to_client(call.from().machine());
  reply.mutable_cancel_reply()->set_state(pb::JOB_STATE_CANCELLED);
  return reply;
}

}  // namespace

void Calls::on_call(Instant now, const pb::Envelope& call, Effects& effects) {
  const std::string& client = call.from().machine();
  const MachineCalls machines(pool_, parts_.standings, parts_.tokens, start_.unix_ms(now));
  if (call.has_join()) return machines.on_join(call, effects);
  if (call.has_hang_up()) return hang_up(client);
  Status may = may_ask(call);
  if (may) may = parts_.tokens.may_be_here(call.holder());
  if (may && call.has_ask_pages()) may = parts_.standings.may_be_here(call.ask_pages().machine());
  if (!may) return effects.send.push_back({refusal(client, may.error().message)});
  switch (call.body_case()) {
    case pb::Envelope::kSubmit:
      return on_submit(now, call, effects);
    case pb::Envelope::kWatch:
      return on_watch(now, call, nullptr, effects);
    case pb::Envelope::kCancelJob:
      return on_cancel(now, call, nullptr, effects);
    case pb::Envelope::kGetItems:
      return on_get_items(now, call, nullptr, effects);
    case pb::Envelope::kChangeJob:
      return on_change_job(now, call, nullptr, effects);
    case pb::Envelope::kListJobs:
      return search(now, call,
                    {.selected = call.list_jobs().name(), .after = call.list_jobs().after()},
                    effects);
    case pb::Envelope::kWhy: {
      auto what = search_for(pool_, call.why().what(), viewer_of_call(call));
      if (!what) return answer(now, call, FoundJobs(), effects);
      return search(now, call, std::move(*what), effects);
    }
    case pb::Envelope::kCreateToken:
      return parts_.tokens.create(start_.unix_ms(now), call, effects);
    case pb::Envelope::kListTokens: {
      pb::Envelope reply = to_client(client);
      *reply.mutable_token_list() = parts_.tokens.list(start_.unix_ms(now), call.list_tokens());
      return effects.send.push_back({std::move(reply)});
    }
    case pb::Envelope::kRemoveMachine:
      return machines.on_remove(call, effects);
    case pb::Envelope::kRevokeToken:
      return parts_.tokens.revoke(start_.unix_ms(now), call, effects);
    case pb::Envelope::kSetAccount:
      return on_set_account(call, effects);
    case pb::Envelope::kTrustToken:
      return parts_.tokens.trust(call, effects);
    case pb::Envelope::kTrustMachine:
      return machines.on_trust(call, effects);
    case pb::Envelope::kPardon:
      return machines.on_pardon(call, effects);
    case pb::Envelope::kAskWeights:
      return effects.send.push_back(
          {answer_weights(pool_, parts_.limits, call, !start_.in_grace(now))});
    case pb::Envelope::kAskPages: {
      pb::Envelope reply = to_client(client);
      reply.mutable_pages_allowed();
      return effects.send.push_back({std::move(reply)});
    }
    case pb::Envelope::kGetStatus:
      return on_get_status(now, call, effects);
    default:
      return;
  }
}

// Nobody waits for the answer to this call any more.
void Calls::hang_up(const std::string& client) {
  parts_.watchers.hang_up(client);
  searches_.hang_up(client);
  submissions_.hang_up(client);
}

// ---- What calls wait for.

void Calls::on_pinned(Instant now, const std::string& from, const pb::Pinned& pinned,
                      Effects& effects) {
  auto found = submissions_.take_pinned(from, pinned.call());
  if (!found) return;
  // A look-up passes to any other coordinator when its own is lost.
  const Nodes::Node* node = pool_.nodes.find(from);
  if (node != nullptr && !supports(node->hello.capabilities(), needs_of(found->submit.request()))) {
    return effects.send.push_back({submit_failure(found->client, lacks_lm_eval())});
  }
  const auto pin = pin_found(found->submit.request(), pinned);
  const auto request =
      pin ? with_resolved_tasks(found->submit.request(), pinned) : fail(pin.error());
  if (!request) return effects.send.push_back({submit_failure(found->client, request.error())});
  *found->submit.mutable_request() = *request;
  accept(now, server::pinned(*found, *pin), nullptr, effects);
}

void Calls::on_coordinator_lost(const std::string& machine, Effects& effects) {
  const std::string other = least_busy(pool_.nodes, pool_.standings, pool_.jobs);
  submissions_.ask_another(machine, other, effects);
}

// As if they had come now, in the order in which they came.
void Calls::on_row_known(Instant now, const std::string& job, Effects& effects) {
  for (const Submission& submission : submissions_.take_waiting(job)) {
    const pb::ModelPin& pin = submission.submit.request().directory_pin();
    accept(now, pinned(submission, pin), nullptr, effects);
  }
}

void Calls::on_found(Instant now, const JobsFound& found, Effects& effects) {
  const auto call = searches_.take(found.call);
  if (call) answer(now, *call, found.found, effects);
}

void Calls::on_revoked(const std::string& token, const std::string& why, Effects& effects) {
  parts_.watchers.refuse(token, why, effects);
  submissions_.refuse(token, why, effects);
}

void Calls::on_set_account(const pb::Envelope& call, Effects& effects) {
  parts_.tokens.set_account(call.set_account());
  for (const std::string& token : parts_.tokens.suspended_logins(call.set_account().name()))
    on_revoked(token, "its owner's account is disabled", effects);
  pb::Envelope reply = to_client(call.from().machine());
  reply.mutable_set_account_reply();
  effects.send.push_back({std::move(reply)});
}

wire::JobViewer Calls::viewer_of_call(const pb::Envelope& call) const {
  wire::JobViewer viewer = wire::job_viewer_of(acting_holder(call));
  if (!viewer.sees_all) viewer.withheld_names = &parts_.tokens.former_users();
  return viewer;
}

void Calls::expire(Instant now, Effects& effects) {
  submissions_.expire(now, effects);
  const auto find = [this](const std::string& id) {
    const JobTable::Job* job = parts_.jobs.find(id);
    return job == nullptr ? Cancellations::Run() : Cancellations::Run{&job->row, job->is_writing};
  };
  for (const pb::Envelope& call : parts_.jobs.cancellations().take_ready(now, find, effects))
    cancel(now, call, effects);
  for (const pb::Envelope& call : searches_.expire(now, effects)) {
    answer(now, call, fail(Code::kTryLater, "it did not respond within 6 s; try again"), effects);
  }
}

// ---- Who is there.

void Calls::on_get_status(Instant now, const pb::Envelope& call, Effects& effects) const {
  pb::Envelope reply = to_client(call.from().machine());
  pb::PoolStatus& status = *reply.mutable_pool_status();
  if (call.get_status().demand_only()) {
    *status.mutable_demand() = worker_demand(pool_);
    return effects.send.push_back({std::move(reply)});
  }
  status = pool_status(pool_, call.get_status(), start_.unix_ms(now), viewer_of_call(call));
  status.set_version(options_.version);
  status.set_release(wire::kRelease);
  wire::add_release_9_fields(status);
  status.set_pool(parts_.coordinators.row().pool());
  status.set_copies_wanted(options_.storage_nodes);
  status.set_runs_packed(can_run_packed_jobs(pool_));
  status.set_disk_used(disk_used_);
  if (options_.outage) *status.mutable_outage() = *options_.outage;
  effects.send.push_back({std::move(reply)});
}

// ---- An order, until its run begins.

void Calls::on_submit(Instant now, const pb::Envelope& call, Effects& effects) {
  const std::string& client = call.from().machine();
  const pb::JobRequest& request = call.submit().request();
  if (call.submit().idempotency_key().size() > kMostKeyBytes) {
    const Error error{Code::kInvalidArgument, "an idempotency key must have at most 64 bytes"};
    effects.send.push_back({submit_failure(client, error)});
    return;
  }
  const std::string& name = call.submit().name();
  const Status has_good_name = name.empty() ? Status() : wire::check_run_name(name);
  if (const Status checked = has_good_name ? check_request(request) : has_good_name; !checked) {
    effects.send.push_back({submit_failure(client, checked.error())});
    return;
  }
  if (!submissions_.has_room()) return effects.send.push_back({too_many_jobs(client)});
  const std::string coordinator =
      least_busy(pool_.nodes, pool_.standings, pool_.jobs, needs_of(request));
  if (coordinator.empty() && !least_busy(pool_.nodes, pool_.standings, pool_.jobs).empty()) {
    return effects.send.push_back({submit_failure(client, lacks_lm_eval())});
  }
  if (!needs_look_up(request)) return accept(now, call, nullptr, effects);
  if (coordinator.empty())
    return effects.send.push_back({submit_failure(client, no_coordinator(pool_))});
  submissions_.look_up(now, coordinator, {client, call.submit(), call.holder()}, effects);
}

// The request says which model it is.
void Calls::accept(Instant now, const pb::Envelope& call, const FoundJobs* found,
                   Effects& effects) {
  const std::string& client = call.from().machine();
  const pb::Submit& submit = call.submit();
  const pb::ModelPin pin = pin_for_tasks(submit.request());
  const Status checked = check_pin(pin)
                             .and_then([&] { return check_options_kept(submit.request(), pin); })
                             .and_then([&] { return check_generation(submit.request(), pin); });
  const auto id = checked
                      ? job_id(complete(submit.request()), pin, researcher_of(acting_holder(call)))
                      : fail(checked.error());
  if (!id) {
    effects.send.push_back({submit_failure(client, id.error())});
    return;
  }
  const bool has_passed_ids = found != nullptr && !found->history.job.empty();
  accept_as(now, call, has_passed_ids ? found->history.job : *id, found, effects);
}

// `id` is the request's, or follows ids of jobs that were made private.
void Calls::accept_as(Instant now, const pb::Envelope& call, const std::string& id,
                      const FoundJobs* found, Effects& effects) {
  const std::string& client = call.from().machine();
  const pb::Submit& submit = call.submit();
  const JobTable::Job* job = parts_.jobs.find(id);
  // Nothing is said before it is known what the row says.
  if ((job != nullptr && job->is_writing) || parts_.revisions.is_pending(id)) {
    MUSTER_PROBE("a submit meets a row that is being written");
    return submissions_.wait_for_row(id, {client, submit, call.holder()});
  }
  if (job == nullptr && found == nullptr) {
    return search(now, call, {.named = id, .history = FindJobs::History::kWithLatestRun}, effects);
  }
  const pb::JobRow* latest = job != nullptr ? &job->row : row_of(*found, id);
  const bool is_private =
      job != nullptr ? job->row.request().is_private() : found->history.is_private;
  const bool is_own = latest != nullptr && wire::may_see(viewer_of_call(call), *latest) &&
                      wire::is_submitter(researcher_of(acting_holder(call)), *latest);
  if (is_private && !submit.request().is_private() && !is_own)
    return accept_as(now, call, next_job_id(id), nullptr, effects);
  if (job != nullptr) {
    if (!submit.check_only()) parts_.jobs.wake(id);
    return attach(call, job->row, effects);
  }
  if (latest != nullptr &&
      (began(*latest, submit) ||
       (!found->may_be_contradicted && stands_for(pool_, *latest, submit.request()))))
    return attach(call, *latest, effects);
  const pb::ModelPin pin = pin_for_tasks(submit.request());
  // After a restart of the server the machines may not all be back yet.
  if (const std::string why = start_.in_grace(now) ? "" : why_nobody_can(pool_, pin);
      !why.empty()) {
    return effects.send.push_back(
        {submit_failure(client, {Code::kUnsupported, why, Cause::kNoSuitableMachine})});
  }
  begin_run(call, id, *found, effects);
}

// A finished result is returned even if its new submitter cannot be recorded, unless a name is
// lost.
void Calls::attach(const pb::Envelope& call, const pb::JobRow& run, Effects& effects) {
  const pb::Submit& submit = call.submit();
  const pb::Envelope reply = submit_reply(call.from().machine(), run, !began(run, submit));
  auto change = add_submitter(run, researcher_of(acting_holder(call)), submit.name(),
                              submit.received_at_ms());
  if (!change || submit.check_only()) return effects.send.push_back({reply});
  const bool may_skip = submit.name().empty()
                            ? is_over(run.state())
                            : submit.name() == wire::run_name(viewer_of_call(call), run);
  revise({std::move(*change), reply, may_skip ? reply : failed(call, cannot_write())}, effects);
}

void Calls::begin_run(const pb::Envelope& call, const std::string& id, const FoundJobs& found,
                      Effects& effects) {
  const std::string& client = call.from().machine();
  if (parts_.jobs.going_on() >= JobTable::kMost)
    return effects.send.push_back({too_many_jobs(client)});
  const pb::JobRequest& request = call.submit().request();
  const pb::Holder holder = acting_holder(call);
  const std::string researcher = researcher_of(holder);
  if (const Status may = parts_.limits.may_begin(holder, request, parts_.jobs.running(researcher));
      !may) {
    return effects.send.push_back({submit_failure(client, may.error())});
  }
  const pb::JobRow* before = row_of(found, id);
  pb::JobRow row = next_run(id, before == nullptr ? pb::JobRow() : *before, call.submit(),
                            complete(request), pin_for_tasks(request));
  row.set_researcher(researcher);
  row.set_has_default_wait(request.quorum_wait_ms() == 0);
  continue_job(before, found.history, row);
  if (const auto change =
          add_submitter(row, researcher, call.submit().name(), row.accepted_at_ms()))
    revise_row(*change, row);
  const pb::Envelope reply = submit_reply(client, row, false);
  if (call.submit().check_only()) return effects.send.push_back({reply});
  parts_.jobs.write({std::move(row), {reply}, submit_failure(client, cannot_write()), {}}, effects);
}

// ---- Jobs that there are, or were.

// The call goes on with answer().
void Calls::search(Instant now, const pb::Envelope& call, FindJobs what, Effects& effects) {
  what.viewer = viewer_of_call(call);
  if (searches_.ask(now, call, std::move(what), effects)) return;
  effects.send.push_back({failed(
      call, {Code::kTryLater, "1,000 calls are already waiting for the database; try again later",
             Cause::kPoolFull})});
}

void Calls::answer(Instant now, const pb::Envelope& call, const Result<FoundJobs>& found,
                   Effects& effects) {
  const Status may =
      parts_.tokens.may_be_here(call.holder());  // It may have been revoked meanwhile.
  if (!may) return effects.send.push_back({refusal(call.from().machine(), may.error().message)});
  pb::Envelope reply = to_client(call.from().machine());
  if (call.has_why()) {
    *reply.mutable_why_reply() =
        explain(pool_, parts_.reasons, call.why().what(), found, viewer_of_call(call));
    hide_paths(parts_.jobs, found.value_or(FoundJobs()), viewer_of_call(call),
               *reply.mutable_why_reply());
    return effects.send.push_back({std::move(reply)});
  }
  if (!found) {
    const Error error{found.error().code, "the database cannot be read: " + found.error().message};
    return effects.send.push_back({failed(call, error)});
  }
  if (call.has_submit()) return accept(now, call, &*found, effects);
  if (call.has_watch()) return on_watch(now, call, &*found, effects);
  if (call.has_cancel_job()) return on_cancel(now, call, &*found, effects);
  if (call.has_change_job()) return on_change_job(now, call, &*found, effects);
  if (call.has_get_items()) return on_get_items(now, call, &*found, effects);
  const pb::ListJobs& asked = call.list_jobs();
  *reply.mutable_job_list() = job_list(parts_.jobs, *found, viewer_of_call(call), asked.name(),
                                       asked.has_after() ? &asked.after() : nullptr);
  effects.send.push_back({std::move(reply)});
}

void Calls::on_watch(Instant now, const pb::Envelope& call, const FoundJobs* found,
                     Effects& effects) {
  const std::string& client = call.from().machine();
  const std::string& id = call.watch().job();
  if (!call.watch().takes_changes()) {
    const Error error{
        Code::kUnsupported,
        "this program is too old for the pool; upgrade it to muster " + options_.version};
    return effects.send.push_back({failed(call, error)});
  }
  pb::Envelope update = to_client(client);
  const JobTable::Job* job = find_visible(parts_.jobs, id, viewer_of_call(call));
  if (job != nullptr && !parts_.watchers.has_room()) {
    const Error full{Code::kTryLater, "10,000 calls are already watching jobs; try again later",
                     Cause::kPoolFull};
    return effects.send.push_back({failed(call, full)});
  }
  if (job != nullptr && !parts_.watchers.has_room_at(job->row, viewer_of_call(call))) {
    const Error full{Code::kTryLater, "32 calls are already watching this job; try again later",
                     Cause::kPoolFull};
    return effects.send.push_back({failed(call, full)});
  }
  const auto add_watcher = [&] {
    parts_.watchers.add(id, client, call.holder().token(), viewer_of_call(call));
  };
  if (job != nullptr && job->row.run() > 0) {
    add_watcher();
    return parts_.watchers.send_first(job->row, client, effects);
  }
  if (found == nullptr && !id.empty()) return search(now, call, {.named = id}, effects);
  const pb::JobRow* row = found == nullptr ? nullptr : row_of(*found, id);
  if (row == nullptr && job != nullptr) return add_watcher();  // It begins.
  if (row == nullptr) {
    return effects.send.push_back(
        {failed(call, {Code::kNotFound, "there is no job named '" + id + "'"})});
  }
  *update.mutable_job_update()->mutable_row() = wire::row_for(viewer_of_call(call), *row);
  effects.send.push_back({std::move(update)});
}

void Calls::on_cancel(Instant now, const pb::Envelope& call, const FoundJobs* found,
                      Effects& effects) {
  const std::string& named = call.cancel_job().job();
  const uint32_t run = call.cancel_job().run();
  const auto refuse = [&](Code code, const std::string& why) {
    effects.send.push_back({failed(call, {code, why})});
  };
  const wire::JobViewer viewer = viewer_of_call(call);
  const bool is_whole = find_visible(parts_.jobs, named, viewer) != nullptr;
  if (!is_whole && !named.empty() && found == nullptr) {
    return search(now, call, {.named = named}, effects);
  }
  const auto matching = is_whole           ? std::set{named}
                        : found == nullptr ? std::set<std::string>()
                                           : jobs_named(parts_.jobs, *found, named, viewer);
  if (matching.empty()) return refuse(Code::kNotFound, "there is no job named '" + named + "'");
  if (matching.size() > 1)
    return refuse(Code::kInvalidArgument, "this prefix matches several jobs; give more characters");
  const JobTable::Job* job = parts_.jobs.find(*matching.begin());
  if (job == nullptr && is_cancelled_for(call, row_of(*found, *matching.begin()))) {
    return effects.send.push_back({cancelled(call)});
  }
  if (job == nullptr) return refuse(Code::kFailed, "that job has already ended");
  if (const Status may = may_cancel(acting_holder(call), job->row); !may) {
    return refuse(may.error().code, may.error().message);
  }
  if (job->is_changing) return refuse(Code::kTryLater, kBeingUpdated);
  if (run != 0 && run != job->row.run()) {
    return refuse(Code::kFailed, "run " + std::to_string(job->row.run()) +
                                     " of that job is running now, not run " + std::to_string(run));
  }
  pb::Envelope exact = call;
  exact.mutable_cancel_job()->set_job(job->row.job());
  exact.mutable_cancel_job()->set_run(job->row.run());
  const bool can_flush =
      pool_.nodes.contains(job->row.coordinator()) && !job->row.frozen_digest().empty();
  if (!can_flush) return cancel(now, exact, effects);
  if (!parts_.jobs.cancellations().add(now, std::move(exact)))
    refuse(Code::kTryLater, kBeingUpdated);
}

// The call is permitted and names its run, which may have ended while the call waited.
void Calls::cancel(Instant now, const pb::Envelope& call, Effects& effects) {
  const JobTable::Job* job = parts_.jobs.find(call.cancel_job().job());
  if (job == nullptr || job->row.run() != call.cancel_job().run())
    return on_cancel(now, call, nullptr, effects);
  if (job->is_writing)
    return effects.send.push_back({failed(call, {Code::kTryLater, kBeingUpdated})});
  pb::JobRow row = ended(job->row, pb::JOB_STATE_CANCELLED, "cancelled", start_.unix_ms(now));
  parts_.jobs.write({std::move(row), {cancelled(call)}, failed(call, cannot_write()), {}}, effects);
}

void Calls::on_change_job(Instant now, const pb::Envelope& call, const FoundJobs* found,
                          Effects& effects) {
  const std::string& id = call.change_job().job();
  const JobTable::Job* job = find_visible(parts_.jobs, id, viewer_of_call(call));
  if (job == nullptr && found == nullptr && !id.empty()) {
    return search(now, call, {.named = id, .history = FindJobs::History::kWithAllRuns}, effects);
  }
  std::vector<pb::JobRow> runs = found == nullptr ? std::vector<pb::JobRow>() : found->rows;
  if (job != nullptr) runs = {job->row};
  auto plan = plan_change(runs, viewer_of_call(call), call.change_job(), start_.unix_ms(now));
  if (!plan) return effects.send.push_back({failed(call, plan.error())});
  if ((job != nullptr && job->is_writing) || parts_.revisions.is_pending(id))
    return effects.send.push_back({failed(call, {Code::kTryLater, kBeingUpdated})});
  pb::Envelope reply = to_client(call.from().machine());
  *reply.mutable_change_job_reply() = plan->reply;
  const bool drops_records = std::ranges::count(plan->revision.removed, runs.back().run()) > 0;
  revise({std::move(plan->revision), std::move(reply), failed(call, cannot_write()), drops_records},
         effects);
}

void Calls::revise(Revision revision, Effects& effects) {
  const JobTable::Job* job = parts_.jobs.find(revision.change.job);
  if (job == nullptr) return parts_.revisions.write(std::move(revision), effects);
  JobChange change{.row = job->row,
                   .replies = {std::move(revision.reply)},
                   .on_failure = std::move(revision.on_failure),
                   .only_adds = true};
  revise_row(revision.change, change.row);
  parts_.jobs.write(std::move(change), effects);
}

// What is there of a run, whether it goes on or is over.
void Calls::on_get_items(Instant now, const pb::Envelope& call, const FoundJobs* found,
                         Effects& effects) {
  const pb::GetItems& asked = call.get_items();
  const auto refuse = [&](Code code, const std::string& why) {
    effects.send.push_back({failed(call, {code, why})});
  };
  if (found == nullptr && !asked.job().empty()) {
    FindJobs find{.named = asked.job()};
    find.with_items = true;
    find.run = asked.run();
    find.task = asked.task();
    find.from = asked.from();
    return search(now, call, std::move(find), effects);
  }
  if (found == nullptr || found->rows.empty()) {
    const std::string run =
        asked.run() > 0 ? "run " + std::to_string(asked.run()) + " of job '" : "job '";
    return refuse(Code::kNotFound, "no " + run + asked.job() + "' is in this pool");
  }
  if (found->rows.size() > 1) {
    return refuse(Code::kInvalidArgument, "this prefix matches several jobs; give more characters");
  }
  if (const Status may = may_read_items(call.holder(), found->rows.front()); !may) {
    return refuse(may.error().code, may.error().message);
  }
  pb::Envelope reply = to_client(call.from().machine());
  *reply.mutable_items_reply()->mutable_row() =
      wire::row_for(viewer_of_call(call), found->rows.front());
  if (!asked.task().empty()) reply.mutable_items_reply()->mutable_row()->clear_appended();
  for (const pb::TaskMarks& marks : found->marks) *reply.mutable_items_reply()->add_tasks() = marks;
  if (!found->chunk.task().empty()) *reply.mutable_items_reply()->mutable_chunk() = found->chunk;
  effects.send.push_back({std::move(reply)});
}

}  // namespace muster::roles::server
