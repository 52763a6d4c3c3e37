#include "roles/coordinator/worker_requests.h"

#include <algorithm>

#include "roles/coordinator/scheduling/allocation.h"
#include "wire/envelope.h"

namespace muster::roles::coordinator {
namespace {

constexpr size_t kMostWanted = 4096;  // Machines at once.

}  // namespace

bool WorkerRequests::is_idle() const {
  return situation_.items.can_grow() &&
         (situation_.items.progress().open() == 0 || quorum_waits_.has_no_use_for_machines());
}

void WorkerRequests::ask_for_workers(Instant now, std::vector<std::string> names,
                                     Effects& effects) {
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
  effects.send.push_back({std::move(envelope)});
}

void WorkerRequests::ask_if_changed(Instant now, Effects& effects) {
  Wish wish{situation_.items.size(), is_idle(), released(situation_, now)};
  if (wish != wish_) ask_for_workers(now, std::move(wish.released), effects);
}

}  // namespace muster::roles::coordinator
