#include "roles/server/runs.h"

#include <algorithm>

#include "base/probe.h"
#include "roles/server/disk_problems.h"
#include "roles/server/lending/least_busy.h"
#include "roles/server/state/client_replies.h"
#include "roles/server/state/job_row.h"
#include "roles/server/state/leaving.h"
#include "roles/server/state/partial_scores.h"
#include "roles/server/state/work_history.h"
#include "wire/bounds.h"
#include "wire/envelope.h"
#include "wire/failure.h"
#include "wire/job_state.h"
#include "wire/model/capabilities.h"
#include "wire/records/record_batch.h"
#include "wire/results/unchecked_scores.h"
#include "wire/route.h"
#include "wire/runs/waiting_words.h"
#include "wire/short_id.h"
#include "wire/task_options.h"
#include "wire/visibility.h"

namespace muster::roles::server {
namespace {

const char* how_it_ended(pb::JobState state) {
  return state == pb::JOB_STATE_DONE     ? " is done"
         : state == pb::JOB_STATE_FAILED ? " failed"
                                         : " is cancelled";
}

// The database's words come behind what whoever asked for the row is told.
pb::Envelope with_words(pb::Envelope answer, const std::string& why) {
  if (answer.has_append_reply()) return answer;  // Its client only tries again.
  if (answer.has_change_job_reply()) return answer;
  pb::Failure& failure = answer.has_submit_reply()
                             ? *answer.mutable_submit_reply()->mutable_failure()
                             : *answer.mutable_cancel_reply()->mutable_failure();
  failure.set_message(failure.message() + ": " + why);
  return answer;
}

}  // namespace

// ---- Who coordinates.

void Runs::note_restart(Instant now, const std::optional<pb::Outage>& outage, Effects& effects) {
  for (const std::string& id : parts_.jobs.live()) {
    const pb::JobRow& row = parts_.jobs.at(id).row;
    pb::WorkHistory& history = parts_.jobs.history(id);
    if (outage) {
      const int64_t from_ms = std::max(outage->from_ms(), row.accepted_at_ms());
      note_event(now, row, "",
                 std::string("the server was ") + (outage->was_stopped() ? "stopped" : "down") +
                     " for " + wire::time_span_text(outage->to_ms() - from_ms),
                 effects);
      begin_interruption(history, pb::Interruption::SERVER_DOWN, from_ms);
      end_interruption(history, outage->to_ms());
    }
    if (!row.assignments().empty())
      begin_interruption(history, pb::Interruption::COORDINATOR_LOST, start_.at_ms);
  }
}

void Runs::assign(Instant now, Effects& effects) {
  for (const std::string& id : parts_.jobs.live()) {
    const JobTable::Job& job = parts_.jobs.at(id);
    if (job.is_writing || job.is_queued() || job.is_dormant) continue;
    if (!job.row.coordinator().empty()) {
      if (!job.tenure.is_heard()) say_again(now, job, effects);
      continue;
    }
    if (job.tenure.due() > now) {  // The last attempt to commit failed.
      effects.wake_by(job.tenure.due());
      continue;
    }
    const std::string coordinator = next_coordinator(now, job);
    if (coordinator.empty()) {
      const bool is_paused = has_paused_coordinator(parts_.nodes, parts_.standings);
      const WaitReason wait = is_paused
                                  ? WaitReason{wire::kCoordinatorIsPaused, Cause::kNoCoordinator}
                                  : parts_.nodes.coordinator_wait();
      if (parts_.jobs.set_reason(id, wait)) parts_.watchers.tell_progress(job.row, effects);
      parts_.notices.note_reason(now, start_.unix_ms(now), job.row,
                                 is_paused ? wait.text : "no coordinator is connected");
      continue;
    }
    assign_to(now, job, coordinator, job.row.epoch() + 1, effects);
  }
}

// After a start the one that had it gets time to come back.
std::string Runs::next_coordinator(Instant now, const JobTable::Job& job) const {
  const std::string& before = job.tenure.before();
  const Needs needs = needs_of(job.row.request());
  if (!start_.in_grace(now) || before.empty()) {
    return least_busy(parts_.nodes, parts_.standings, parts_.jobs, needs);
  }
  const Nodes::Node* node = parts_.nodes.find(before);
  return node != nullptr && supports(node->hello.capabilities(), needs) ? before : "";
}

// Under an epoch above all before.
void Runs::assign_to(Instant now, const JobTable::Job& job, const std::string& coordinator,
                     uint64_t epoch, Effects& effects) {
  pb::JobRow row = assigned(job.row, coordinator, epoch);
  end_interruption(parts_.jobs.history(row.job()), start_.unix_ms(now));
  effects.note(
      "job " + short_id(row.job()) + " is assigned to coordinator " + short_id(coordinator),
      {.job = row.job(), .machine = coordinator});
  if (row.assignments_size() > 1) {
    note_event(now, job.row, coordinator, "took the job over", effects);
  }
  parts_.jobs.write({std::move(row), {}, {}, {}}, effects);
}

// When it is due; wakes for the next time.
void Runs::say_again(Instant now, const JobTable::Job& job, Effects& effects) {
  if (job.tenure.due() <= now) {
    pb::Envelope envelope = envelope_to(address(pb::ROLE_COORDINATOR, job.row.coordinator()));
    *envelope.mutable_assign()->mutable_row() = job.row;
    envelope.mutable_assign()->mutable_row()->clear_partial();
    envelope.mutable_assign()->mutable_row()->clear_unchecked();
    envelope.mutable_assign()->set_run_secret(wire::run_secret(pool_secret_, run_key(job.row)));
    envelope.mutable_assign()->set_revision(parts_.nodes.next_revision());
    effects.send.push_back({std::move(envelope)});
    parts_.jobs.tenure(job.row.job()).put_off(now);
  }
  effects.wake_by(job.tenure.due());
}

void Runs::on_coordinator_back(const std::string& machine, const std::string& instance) {
  for (const std::string& id : parts_.jobs.live()) {
    parts_.jobs.tenure(id).note_back(machine, instance);
  }
}

void Runs::on_coordinator_lost(Instant now, const std::string& machine, const std::string& instance,
                               const std::string& why, Effects& effects) {
  for (const std::string& id : parts_.jobs.live()) {
    if (parts_.jobs.at(id).row.coordinator() != machine) continue;
    lose_coordinator(now, id, instance, why, effects);
  }
}

void Runs::lose_coordinator(Instant now, const std::string& id, const std::string& instance,
                            const std::string& why, Effects& effects) {
  const JobTable::Job& job = parts_.jobs.at(id);
  const std::string machine = parts_.jobs.lose_coordinator(now, id, instance);
  parts_.loans.stop_wanting(id);
  begin_interruption(parts_.jobs.history(id), pb::Interruption::COORDINATOR_LOST,
                     start_.unix_ms(now));
  note_event(now, job.row, machine, "coordinator lost: " + why, effects);
  parts_.watchers.tell(job.row, "coordinator lost, waiting", effects);
  if (!job.tenure.is_hopeless() || job.is_writing) return;
  MUSTER_PROBE("a job that costs every coordinator fails");
  const std::string reason = std::to_string(job.tenure.ended_early()) +
                             " coordinators in a row were lost right after they received this job";
  parts_.jobs.write({ended(job.row, pb::JOB_STATE_FAILED, reason, start_.unix_ms(now)), {}, {}, {}},
                    effects);
}

// ---- What a coordinator says.

void Runs::on_commit_frozen(Instant now, const std::string& from, const pb::CommitFrozen& commit,
                            Effects& effects) {
  const JobTable::Job* job = parts_.jobs.current(commit.key(), from);
  if (job == nullptr || job->is_writing) return;
  pb::Envelope answer = envelope_to(address(pb::ROLE_COORDINATOR, from));
  *answer.mutable_frozen_committed()->mutable_key() = commit.key();
  answer.mutable_frozen_committed()->set_digest(commit.digest());
  if (job->row.frozen_digest() == commit.digest() && job->row.manifest() == commit.manifest()) {
    effects.send.push_back({std::move(answer)});
    return;
  }
  pb::JobRow row = job->row;
  row.set_frozen_digest(commit.digest());
  row.set_manifest(commit.manifest());
  if (!wire::route_of(row.request()).takes_appends())
    row.set_total_items(std::max<int64_t>(commit.items(), 0));
  const auto items = static_cast<uint64_t>(row.total_items());
  if (const Status may = parts_.limits.add(counted_run(row, items)); !may) {
    row = ended(job->row, pb::JOB_STATE_FAILED, may.error().message, start_.unix_ms(now));
    return parts_.jobs.write({std::move(row), {}, {}, {}}, effects);
  }
  parts_.jobs.write({std::move(row), {std::move(answer)}, {}, {}}, effects);
}

void Runs::on_commit_items(Instant now, const std::string& from, const pb::CommitItems& commit,
                           Effects& effects) {
  const JobTable::Job* job = parts_.jobs.current(commit.key(), from);
  if (job == nullptr || job->is_changing) return;
  parts_.jobs.cancellations().note_items(now, job->row.job());
  parts_.sightings.note_classes(commit.has_begun() ? commit.begun() : commit.chunk());
  items_.write(job->row, commit, start_.unix_ms(now), effects);
}

void Runs::on_commit_votes(Instant now, const std::string& from, const pb::CommitVotes& commit,
                           Effects& effects) {
  const JobTable::Job* job = parts_.jobs.current(commit.key(), from);
  if (job == nullptr || job->is_changing) return;
  parts_.jobs.cancellations().note_items(now, job->row.job());
  parts_.sightings.note_classes(commit);
  votes_.write(job->row, commit, effects);
}

void Runs::on_commit_scores(const std::string& from, const pb::CommitScores& commit,
                            Effects& effects) {
  const JobTable::Job* job = parts_.jobs.current(commit.key(), from);
  if (job == nullptr || job->is_writing) return;
  pb::Envelope answer = envelope_to(address(pb::ROLE_COORDINATOR, from));
  *answer.mutable_scores_committed()->mutable_key() = commit.key();
  answer.mutable_scores_committed()->set_revision(commit.revision());
  JobChange change{.row = job->row, .replies = {std::move(answer)}, .only_adds = true};
  if (commit.has_unchecked()) {
    wire::add_unchecked_scores(commit.unchecked(), change.row);
  } else {
    add_partial_scores(commit.scores(), change.row);
  }
  parts_.jobs.write(std::move(change), effects);
}

void Runs::on_progress(Instant now, const std::string& from, const pb::JobProgress& reported,
                       Effects& effects) {
  pb::JobProgress progress = with_disk_problem(reported, items_.failure(reported.key().job()),
                                               parts_.nodes, parts_.view.view());
  // The coordinator does not learn of refused machines.
  if (std::string why = parts_.nodes.why_no_worker(); !why.empty() && !progress.reason().empty())
    progress.set_reason(std::move(why));
  const JobTable::Job* job = parts_.jobs.current(progress.key(), from);
  if (job == nullptr) return;
  const pb::JobRow& row = job->row;
  parts_.reasons.note_events(row, progress, start_.unix_ms(now), effects);
  if (row.reason() != progress.reason() && !progress.reason().empty()) {
    note_event(now, row, "", "waited: " + progress.reason(), effects);
  }
  if (parts_.jobs.note_progress(row.job(), progress)) parts_.watchers.tell_progress(row, effects);
  parts_.notices.note_reason(now, start_.unix_ms(now), row, row.reason());
  if (!progress.has_timeline()) return;
  note_timeline(parts_.jobs.history(row.job()), row.epoch(), progress.timeline(),
                start_.unix_ms(now));
  parts_.jobs.checkpoint(now, start_.unix_ms(now), row.job(), effects);
}

void Runs::on_finish(Instant now, const std::string& from, const pb::Finish& finish,
                     Effects& effects) {
  const JobTable::Job* job = parts_.jobs.current(finish.key(), from);
  if (job == nullptr || job->is_writing) return;
  pb::JobProgress last;
  *last.mutable_key() = finish.key();
  *last.mutable_events() = finish.events();
  parts_.reasons.note_events(job->row, last, start_.unix_ms(now), effects);
  if (finish.stopped()) {
    if (parts_.jobs.cancellations().note_stopped(now, job->row.job())) return;
    // The cancellation could not be committed, so the run continues.
    return assign_to(now, *job, from, job->row.epoch() + 1, effects);
  }
  pb::Envelope answer = envelope_to(address(pb::ROLE_COORDINATOR, from));
  *answer.mutable_finished()->mutable_key() = finish.key();
  pb::JobRow row = finished(job->row, finish, start_.unix_ms(now));
  if (finish.result().has_timeline() && (row.has_result() || row.partial().has_timeline())) {
    *(row.has_result() ? row.mutable_result() : row.mutable_partial())->mutable_timeline() =
        whole_timeline(job->history, row, finish.result().timeline(), row.ended_at_ms());
  }
  parts_.jobs.write(
      {std::move(row), {std::move(answer)}, {}, {finish.tallies().begin(), finish.tallies().end()}},
      effects);
}

void Runs::on_report_charge(Instant now, const std::string& from, const pb::ReportCharge& report,
                            Effects& effects) {
  const pb::Charge& charge = report.charge();
  const JobTable::Job* job = parts_.jobs.current(report.key(), from);
  if (job == nullptr || charge.machine().empty()) return;
  if (parts_.standings.is_news(charge)) {
    note_event(now, job->row, charge.machine(), "outvoted: " + charge.difference(), effects);
  }
  pb::ReportCharge shown = report;
  if (job->row.request().is_private()) {
    shown.mutable_charge()->set_difference(wire::kPrivateDifference);
    shown.mutable_charge()->set_is_private(true);
  }
  parts_.standings.add_charge(from, shown, effects);
}

void Runs::on_silent_store(Instant now, const std::string& from, const pb::SilentStore& silent,
                           Effects& effects) {
  const JobTable::Job* job = parts_.jobs.current(silent.key(), from);
  if (job == nullptr || !parts_.view.contains(silent.machine())) return;
  // Of who is away, or may be by now, the view has its own patience: he may just be coming.
  const Nodes::Node* store = parts_.nodes.find(silent.machine());
  if (store == nullptr || now - store->heard > kHeartbeatEvery + seconds(1)) return;
  if (parts_.view.has_just_come(now, silent.machine())) return;
  // Nothing excuses a false record.
  const bool is_late = to_cause(silent.cause()) == Cause::kStoreIsLate;
  if (is_late && parts_.view.is_handing_over(now, silent.machine())) return;
  if (!parts_.standings.store(silent.machine()).is_out(now)) {
    note_event(now, job->row, silent.machine(), "as a storage node it " + silent.what(), effects);
  }
  parts_.standings.mutable_store(silent.machine()).note_lapse(now, silent.what(), effects);
}

void Runs::on_overtaken(Instant now, const std::string& from, const pb::Overtaken& overtaken,
                        Effects& effects) {
  const JobTable::Job* job = parts_.jobs.current(overtaken.key(), from);
  constexpr uint64_t kHighest = uint64_t{1} << 62;
  const uint64_t epoch = overtaken.epoch();
  const bool news =
      job != nullptr && !job->is_writing && epoch >= job->row.epoch() && epoch < kHighest;
  if (!news) return;
  MUSTER_PROBE("a restored server goes on above the epochs that stores know");
  note_event(now, job->row, from, "found an earlier assignment that is missing from this database",
             effects);
  assign_to(now, *job, from, epoch + 1, effects);
}

// ---- What is written.

void Runs::keep(Instant now, Effects& effects) {
  parts_.jobs.keep(now, effects);
  items_.keep(now, effects);
  votes_.keep(now, effects);
}

std::optional<Runs::Settled> Runs::settle(Instant now, const Stored& stored, Effects& effects) {
  const auto announce = [&](const SaveItems& saved) {
    const JobTable::Job* job = parts_.jobs.find(saved.job);
    if (job != nullptr && job->row.run() == saved.run &&
        wire::route_of(job->row.request()).streams_answers())
      parts_.watchers.tell_committed(job->row, saved.chunk, effects);
  };
  if (items_.settle(now, stored, effects, announce) || votes_.settle(now, stored, effects))
    return std::nullopt;
  const auto settled = parts_.jobs.settle(now, stored);
  if (!settled) return std::nullopt;
  if (settled->outcome == Outcome::kUnknown) {
    if (stored.outcome == Outcome::kUnknown) {  // Each further attempt that fails is no news.
      effects.warn("writing a job's row again, because the outcome is unknown: " + stored.why);
    }
    return std::nullopt;
  }
  const std::string& id = settled->change.row.job();
  if (settled->change.is_checkpoint) return Settled{id};
  if (settled->outcome == Outcome::kDone) return Settled{id, on_committed(now, *settled, effects)};
  on_failed(*settled, stored.why, effects);
  return Settled{id};
}

// Whether every node is to hear of it.
bool Runs::on_committed(Instant now, const JobTable::Settled& settled, Effects& effects) {
  const pb::JobRow& row = settled.row;
  const std::string& id = row.job();
  const bool over = is_over(row.state());
  for (const pb::Envelope& reply : settled.change.replies) effects.send.push_back({reply});
  const auto owner_of = [&](const std::string& machine) {
    const Nodes::Node* node = parts_.nodes.find(machine);
    return node == nullptr ? std::string() : node->holder.owner();
  };
  parts_.standings.add_tallies(settled.change.tallies, owner_of, effects);
  if (settled.is_new_run || over) items_.forget_failure(id);
  if (over) votes_.forget(id);
  if (settled.is_new_run) {
    effects.note("job " + short_id(id) + " accepted: " + row.model().name(), {.job = id});
    parts_.loans.begin_run(id);
    parts_.kept.drop(id);
  }
  if (over) {
    end_run(now, row, effects);
  } else {
    if (!parts_.nodes.contains(row.coordinator())) {  // Gone meanwhile.
      parts_.jobs.clear_coordinator(id);
    }
    if (settled.is_reassigned) parts_.loans.stop_wanting(id);
    parts_.watchers.tell(parts_.jobs.at(id).row, "", effects);
  }
  return settled.is_new_run || settled.is_reassigned || over;
}

void Runs::on_failed(const JobTable::Settled& settled, const std::string& why, Effects& effects) {
  const std::string& id = settled.change.row.job();
  effects.warn("job " + short_id(id) + " could not be committed: " + why, {.job = id});
  const pb::Envelope& answer = settled.change.on_failure;
  if (answer.has_to()) effects.send.push_back({with_words(answer, why)});
  const JobTable::Job* job = parts_.jobs.find(id);
  if (job == nullptr) {
    const Error error = cannot_write();
    parts_.watchers.fail(id, {error.code, error.message + ": " + why}, effects);
  } else if (settled.is_news) {
    parts_.watchers.tell(job->row, settled.why, effects);
  }
}

// Nothing of it is left here but that its records are kept.
void Runs::end_run(Instant now, const pb::JobRow& row, Effects& effects) {
  const std::string& id = row.job();
  effects.note("job " + short_id(id) + how_it_ended(row.state()), {.job = id});
  effects.count(Count::What::kJobEnded, std::string(to_word(row.state())));
  for (const std::string& machine : parts_.loans.end_run(id)) parts_.nodes.mark_stale(machine);
  if (row.state() == pb::JOB_STATE_FAILED) {
    note_event(now, row, "", "failed: " + row.reason(), effects);
  }
  parts_.reasons.end_run(id, effects);
  parts_.notices.end_run(id);
  if (const auto run = kept_run(row)) parts_.kept.add(*run);
  parts_.watchers.tell(row, "", effects);
  parts_.watchers.end(id);  // They have heard the end.
}

void Runs::note_event(Instant now, const pb::JobRow& run, const std::string& machine,
                      const std::string& text, Effects& effects) {
  parts_.reasons.note_event(run, machine, text, start_.unix_ms(now), effects);
}

}  // namespace muster::roles::server
