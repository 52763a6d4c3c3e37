#include "roles/coordinator/worker_requests.h"

#include <algorithm>

#include "roles/coordinator/scheduling/allocation.h"
#include "wire/envelope.h"

namespace muster::roles::coordinator {
namespace {

constexpr size_t kMostWanted = 4096;  // Machines at once.

uint32_t whole_seconds(double time_s) {
  constexpr double kMaxSeconds = 1e9;
  return static_cast<uint32_t>(std::clamp(time_s, 0.0, kMaxSeconds));
}

// Whether the lent machines can add no vote, now or once they have loaded the model.
bool needs_other_machines(const Situation& s) {
  const auto can_add_vote = [&](const auto& entry) {
    const std::string& name = entry.first;
    const auto may_take = [&](uint32_t i) { return has_place(s, name, s.items[i]); };
    return s.machines.may_serve(name) &&
           (!entry.second.ready || std::ranges::any_of(s.items.demand().wanting(), may_take));
  };
  return s.leases.empty() && std::ranges::none_of(s.machines.lent(), can_add_vote);
}

}  // namespace

// Without a forecast, the job is assumed to last as long again as it has computed, or as its first
// machines are overdue.
std::optional<double> WorkerRequests::helps_within(Instant now,
                                                   std::optional<double> seconds_left) {
  constexpr Duration kUsualLoad = seconds(60);
  const Situation& s = situation_;
  if (s.items.can_grow()) return std::nullopt;
  if (s.machines.known().empty()) return 0;  // The server lends one machine per vote in any case.
  if (!first_loan_) first_loan_ = now;
  if (!first_ready_ && s.machines.any_was_ready()) first_ready_ = now;
  if (needs_other_machines(s)) return std::nullopt;
  return seconds_left.value_or(to_seconds(now - first_ready_.value_or(*first_loan_ + kUsualLoad)));
}

bool WorkerRequests::is_idle() const {
  return situation_.items.can_grow() &&
         (situation_.items.progress().open() == 0 || quorum_waits_.has_no_use_for_machines());
}

void WorkerRequests::ask_for_workers(Instant now, std::vector<std::string> names, Effects& effects,
                                     std::optional<double> seconds_left) {
  wish_ = {situation_.items.size(), is_idle(), names};
  pb::Envelope envelope = envelope_to_server();
  pb::WantWorkers& want = *envelope.mutable_want_workers();
  *want.mutable_key() = key_;
  want.set_is_idle(wish_.is_idle);
  names.resize(std::min(names.size(), kMostWanted));
  want.mutable_released()->Add(names.begin(), names.end());
  const Backoffs& backoffs = situation_.machines.backoffs();
  for (const std::string& name : names) {
    if (backoffs.waits(now, name) && backoffs.all().at(name).why.cause != Cause::kYielding)
      want.add_unable(name);
  }
  for (const std::string& name : situation_.machines.late(now)) {
    if (static_cast<size_t>(want.late_size()) < kMostWanted) want.add_late(name);
  }
  size_t wanted = machines_wanted(situation_, now);
  if (quorum_waits_.has_held_reply())
    wanted = std::max(wanted, situation_.machines.lent().size() + 1);
  want.set_count(static_cast<uint32_t>(std::min(wanted, kMostWanted)));
  if (const auto time_s = return_times_.update(now, situation_))
    want.set_returns_within_s(1 + whole_seconds(*time_s));
  if (shares_weights_) {
    for (const auto& [name, machine] : situation_.machines.lent()) {
      if (machine.ready && static_cast<size_t>(want.ready_size()) < kMostWanted)
        want.add_ready(name);
    }
    if (const auto time_s = helps_within(now, seconds_left))
      want.set_helps_within_s(whole_seconds(*time_s));
  }
  effects.send.push_back({std::move(envelope)});
}

void WorkerRequests::ask_if_changed(Instant now, Effects& effects) {
  Wish wish{situation_.items.size(), is_idle(), released(situation_, now)};
  if (wish != wish_) ask_for_workers(now, std::move(wish.released), effects);
}

}  // namespace muster::roles::coordinator
