#include "roles/server/notices.h"

#include <cstdlib>

#include "base/check.h"
#include "base/overloaded.h"
#include "wire/full_disk.h"
#include "wire/job_state.h"

namespace muster::roles::server {
namespace {

constexpr Duration kDay = seconds(86400);

}  // namespace

void Notices::post(PostMail mail, Effects& effects) {
  if (posts_.size() < kMostPosts) posts_.write(std::move(mail), effects);
}

void Notices::note_joined(Instant now, int64_t now_ms, const std::string& machine, bool coordinates,
                          bool is_known, Effects& effects) {
  const auto silent = silent_.find(machine);
  if (silent != silent_.end()) {
    const Silence& before = silent->second;
    if (before.is_told) {
      post(mail_of_machine(Presence::kBack, machine, before.owner, before.since_ms, now_ms),
           effects);
    }
    end_silence(machine);
  }
  if (!coordinates) return;
  const auto left = coordinators_left_.extract(machine);
  const bool is_blip = !left.empty() && now - left.mapped() < kBlip;
  if (!is_known && !is_blip) post(mail_of_coordinator(machine, now_ms), effects);
}

void Notices::note_left(Instant now, int64_t now_ms, const std::string& machine,
                        const Nodes::Node& node, bool as_told) {
  if (node.hello.role_flag() == pb::ROLE_FLAG_COORDINATOR) {
    std::erase_if(coordinators_left_,
                  [&](const auto& entry) { return now - entry.second >= kBlip; });
    coordinators_left_[machine] = now;
  }
  if (!as_told) note_silent(now, now_ms, machine, node.holder.owner());
}

void Notices::note_silent(Instant now, int64_t since_ms, const std::string& machine,
                          const std::string& owner) {
  if (owner.empty() || silent_.size() >= kMostSilent) return;
  end_silence(machine);
  const Instant due = now + kSilentFor;
  silent_[machine] = {owner, since_ms, false, due};
  silences_due_.emplace(due, machine);
}

void Notices::end_silence(const std::string& machine) {
  const auto found = silent_.extract(machine);
  if (!found.empty()) silences_due_.erase({found.mapped().due, machine});
}

void Notices::note_reason(Instant now, int64_t now_ms, const pb::JobRow& run,
                          const std::string& reason) {
  if (reason.empty() || run.researcher().empty()) return end_run(run.job());
  const auto [at, is_new] = waits_.try_emplace(run.job());
  Wait& wait = at->second;
  if (is_new) {
    wait = {run, now_ms, now + kWaitsFor};
    waits_due_.emplace(wait.due, run.job());
  }
  if (wait.run.reason() != reason) wait.run.set_reason(reason);
}

void Notices::end_run(const std::string& job) {
  const auto found = waits_.extract(job);
  if (!found.empty()) waits_due_.erase({found.mapped().due, job});
}

void Notices::note_copies(Instant now, int64_t now_ms, size_t copies, size_t wanted,
                          Effects& effects) {
  if (copies >= wanted) return short_since_.reset();
  if (!short_since_) short_since_ = now;
  const Instant due = *short_since_ + kShortFor;
  if (due > now) return effects.wake_by(due);
  post(mail_of_copies(copies, wanted, now_ms), effects);
  short_since_ = now + kDay;  // It is told again tomorrow, if it lasts.
}

void Notices::note_disk(Instant now, int64_t now_ms, uint32_t percent, Effects& effects) {
  if (percent < kFullDisk || now < disk_due_) return;
  post(mail_of_disk(percent, now_ms), effects);
  disk_due_ = now + kDay;
}

void Notices::note_tokens(int64_t now_ms, const Tokens& tokens, Effects& effects) {
  if (std::chrono::milliseconds(std::abs(now_ms - tokens_checked_ms_)) < kDay) return;
  tokens_checked_ms_ = now_ms;
  for (const pb::TokenRow& token : tokens.expiring(now_ms)) {
    effects.warn(expiry_warning(token, now_ms));
    post(mail_of_expiry(token, now_ms), effects);
  }
}

void Notices::keep(Instant now, int64_t now_ms, Effects& effects) {
  posts_.keep(now, effects);
  while (!silences_due_.empty() && silences_due_.begin()->first <= now) {
    const std::string machine = silences_due_.begin()->second;
    Silence& silence = silent_.at(machine);
    if (silence.is_told) {
      end_silence(machine);
      continue;
    }
    post(mail_of_machine(Presence::kSilent, machine, silence.owner, silence.since_ms, now_ms),
         effects);
    silences_due_.erase(silences_due_.begin());
    silence.is_told = true;
    silence.due = now + kForgotten;
    silences_due_.emplace(silence.due, machine);
  }
  while (!waits_due_.empty() && waits_due_.begin()->first <= now) {
    const std::string job = waits_due_.begin()->second;
    const Wait& wait = waits_.at(job);
    post(mail_of_waiting(wait.run, wait.since_ms, now_ms), effects);
    // It stays, so that this wait is not told of again.
    waits_due_.erase(waits_due_.begin());
  }
  if (!silences_due_.empty()) effects.wake_by(silences_due_.begin()->first);
  if (!waits_due_.empty()) effects.wake_by(waits_due_.begin()->first);
}

void Notices::add_to(std::vector<Commit>& commits, Standings& standings, const Nodes& nodes,
                     int64_t now_ms) {
  std::vector<PostMail> mails;
  const auto tell = overloaded{
      [&](const SaveJob& job) {
        if (auto mail = mail_of_end(job.row)) mails.push_back(std::move(*mail));
      },
      [&](const SaveMachine& machine) {
        const pb::MachineRow& row = machine.row;
        const Nodes::Node* node = nodes.find(row.machine());
        auto mail = mail_of_change(row, standings.row_of(row.machine()),
                                   node == nullptr ? row.owner() : node->holder.owner(),
                                   standings.first_tried_ms(row.machine(), now_ms), now_ms);
        if (mail) mails.push_back(std::move(*mail));
      },
      Ignores<SavePool, SaveView, SaveSighting, DropSighting, SaveReason, SaveToken, DropToken,
              SaveItems, SaveVotes, ReviseJob, PostMail>{}};
  for (Commit& commit : commits) {
    for (const Change& change : commit.changes) std::visit(tell, change);
    std::move(mails.begin(), mails.end(), std::back_inserter(commit.changes));
    mails.clear();
  }
}

bool Notices::settle(Instant now, const Stored& stored) {
  auto settled = posts_.settle(now, stored);
  if (!settled) return false;
  if (settled->outcome == Outcome::kFailed) {
    posts_.put_off(now + kRepeatEvery, std::move(*settled->row));
  }
  return true;
}

void Notices::check() const {
  MUSTER_CHECK(silences_due_.size() == silent_.size());
  for (const auto& [machine, silence] : silent_) {
    MUSTER_CHECK(silences_due_.contains({silence.due, machine}));
  }
  for (const auto& [due, job] : waits_due_) MUSTER_CHECK(waits_.at(job).due == due);
}

}  // namespace muster::roles::server
