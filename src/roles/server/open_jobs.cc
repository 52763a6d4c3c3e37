#include "roles/server/open_jobs.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "base/name_key.h"
#include "roles/server/appended_pages.h"
#include "roles/server/permissions.h"
#include "roles/server/state/client_replies.h"
#include "wire/envelope.h"
#include "wire/records/run_key.h"
#include "wire/route.h"
#include "wire/short_id.h"
#include "wire/visibility.h"

namespace muster::roles::server {
namespace {

Error not_running() {
  return {Code::kNotFound, "that run of an open job is not running", Cause::kJobClosed};
}

// Null for a message that is not dropped while a row is written.
const pb::JobKey* key_of_commit(const pb::Envelope& message) {
  if (message.has_commit_frozen()) return &message.commit_frozen().key();
  if (message.has_commit_items()) return &message.commit_items().key();
  if (message.has_overtaken()) return &message.overtaken().key();
  return message.has_finish() ? &message.finish().key() : nullptr;
}

size_t steps_of(size_t pages, bool is_closed) { return pages + (is_closed ? 1 : 0); }

}  // namespace

void OpenJobs::on_append(Instant now, const pb::Envelope& call, Effects& effects) {
  const Status may = may_ask(call).and_then([&] { return tokens_.may_be_here(call.holder()); });
  if (!may) return effects.send.push_back({refusal(call.from().machine(), may.error().message)});
  const auto refuse = [&](const Error& error) { effects.send.push_back({failed(call, error)}); };
  const JobTable::Job* job = jobs_.find(call.append().job());
  if (job == nullptr || job->row.run() != call.append().run() ||
      !wire::route_of(job->row.request()).takes_appends() ||
      !wire::may_see(wire::job_viewer_of(call.holder()), job->row))
    return refuse(not_running());
  if (const Status owns = may_append(call.holder(), job->row); !owns) return refuse(owns.error());
  Open& open = state_of(now, job->row.job());
  open.heard = now;
  if (open.calls.size() == kMaxWaitingCalls)
    return refuse({Code::kTryLater, "that job is being updated; try again"});
  open.calls.push_back(call);
}

void OpenJobs::on_seen(const std::string& from, const pb::AppendedSeen& seen) {
  const auto found = open_.find(seen.key().job());
  const JobTable::Job* job = jobs_.current(seen.key(), from);
  if (job == nullptr || found == open_.end() || found->second.epoch != seen.key().epoch()) return;
  const auto pages = static_cast<size_t>(job->row.appended_size());
  const bool has_all = seen.pages() >= pages;
  const size_t steps =
      steps_of(has_all ? pages : seen.pages(), has_all && seen.is_closed() && job->row.is_closed());
  found->second.seen = std::max(found->second.seen, steps);
}

bool OpenJobs::defer(const pb::Envelope& message) {
  const pb::JobKey* key = key_of_commit(message);
  const auto found = key == nullptr ? open_.end() : open_.find(key->job());
  if (found == open_.end()) return false;
  const JobTable::Job* job = jobs_.current(*key, message.from().machine());
  if (job == nullptr || !(message.has_commit_items() ? job->is_changing : job->is_writing))
    return false;
  std::vector<pb::Envelope>& deferred = found->second.deferred;
  if (deferred.size() < kMaxDeferredMessages) deferred.push_back(message);
  return true;
}

std::vector<pb::Envelope> OpenJobs::take_deferred() {
  std::vector<pb::Envelope> ready;
  for (auto& [id, open] : open_) {
    const JobTable::Job* job = jobs_.find(id);
    if (job == nullptr || job->is_writing) continue;
    std::ranges::move(open.deferred, std::back_inserter(ready));
    open.deferred.clear();
  }
  return ready;
}

void OpenJobs::keep(Instant now, Effects& effects) {
  forget_ended_jobs(effects);
  for (const auto& [id, job] : jobs_.all()) {
    if (!wire::route_of(job.row.request()).takes_appends()) continue;
    Open& open = state_of(now, id);
    while (!job.is_writing && !open.calls.empty()) {
      const pb::Envelope call = std::move(open.calls.front());
      open.calls.pop_front();
      if (const Status done = append(job.row, call, effects); !done)
        effects.send.push_back({failed(call, done.error())});
    }
    if (!job.is_writing) close_if_abandoned(now, job.row, open, effects);
    tell_coordinator(now, job.row, open, effects);
  }
}

void OpenJobs::excuse(Instant now) {
  for (auto& [id, open] : open_) open.heard = now;
}

size_t OpenJobs::waiting() const {
  size_t count = 0;
  for (const auto& [id, open] : open_) count += open.calls.size() + open.deferred.size();
  return count;
}

OpenJobs::Open& OpenJobs::state_of(Instant now, const std::string& id) {
  const auto [entry, is_new] = open_.try_emplace(id);
  if (is_new) entry->second.heard = now;
  return entry->second;
}

void OpenJobs::forget_ended_jobs(Effects& effects) {
  std::erase_if(open_, [&](const auto& entry) {
    if (jobs_.live().contains(entry.first)) return false;
    for (const pb::Envelope& call : entry.second.calls)
      effects.send.push_back({failed(call, not_running())});
    return true;
  });
}

Status OpenJobs::append(const pb::JobRow& run, const pb::Envelope& call, Effects& effects) {
  MUSTER_TRY(std::optional<pb::JobRow> row, after_append(run, call.append()));
  pb::Envelope reply = to_client(call.from().machine());
  reply.mutable_append_reply();
  if (!row) {
    effects.send.push_back({std::move(reply)});
    return {};
  }
  if (row->appended_size() > run.appended_size()) {
    const Status allowed =
        limits_.add({run.job(), run.run(), muster::key_of(run.researcher()), run.accepted_at_ms(),
                     static_cast<uint64_t>(row->total_items())});
    if (!allowed)
      return fail(allowed.error().in("the job cannot grow").because(Cause::kUsageQuota));
  }
  jobs_.write({.row = *std::move(row),
               .replies = {std::move(reply)},
               .on_failure = failed(call, cannot_write()),
               .only_adds = true},
              effects);
  return {};
}

void OpenJobs::close_if_abandoned(Instant now, const pb::JobRow& run, Open& open,
                                  Effects& effects) {
  if (run.is_closed()) return;
  const Instant due = open.heard + kMaxClientSilence;
  if (now < due) return effects.wake_by(due);
  open.heard = now - kMaxClientSilence + kRepeatEvery;  // In case the write fails.
  effects.note("closing job " + short_id(run.job()) + ", whose client was silent for 10 minutes",
               {.job = run.job()});
  JobChange change{.row = run, .only_adds = true};
  change.row.set_is_closed(true);
  jobs_.write(std::move(change), effects);
}

void OpenJobs::tell_coordinator(Instant now, const pb::JobRow& run, Open& open, Effects& effects) {
  if (std::exchange(open.epoch, run.epoch()) != run.epoch()) open.seen = open.sent = 0;
  const size_t steps = steps_of(static_cast<size_t>(run.appended_size()), run.is_closed());
  if (run.coordinator().empty() || open.seen >= steps) return;
  if (std::exchange(open.sent, steps) != steps) open.sending.hurry();
  if (!open.sending.begin(now, effects)) return;
  pb::Envelope envelope = envelope_to(address(pb::ROLE_COORDINATOR, run.coordinator()));
  pb::Appended& appended = *envelope.mutable_appended();
  *appended.mutable_key() = wire::key_of(run);
  appended.set_first_page(static_cast<uint32_t>(open.seen));
  appended.mutable_pages()->Add(run.appended().begin() + static_cast<int>(open.seen),
                                run.appended().end());
  appended.set_is_closed(run.is_closed());
  effects.send.push_back({std::move(envelope)});
}

}  // namespace muster::roles::server
