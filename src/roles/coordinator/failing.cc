#include "roles/coordinator/failing.h"

#include <algorithm>

#include "base/probe.h"
#include "roles/coordinator/scheduling/waiting.h"
#include "roles/coordinator/state/voters.h"

namespace muster::roles::coordinator {

// ---- Where nobody can vote.

// Nothing of this job can run.
bool Failing::cannot_go_on(Instant now) const {
  if (!coordinator::is_stuck(situation_, now)) return false;
  // A job that has had no usable machine waits for one, whatever votes earlier runs have left.
  const Machines& machines = situation_.machines;
  return is_refuted() || machines.known().size() > machines.backoffs().all().size() ||
         change_.has_value() || open_objection() != nullptr ||
         nobody_has_the_model(situation_) != nullptr;
}

// A pool too small does not hang: what has agreeing votes settles on those it has.
std::optional<Error> Failing::settle_what_waited(Instant now, Effects& effects) {
  if (!cannot_go_on(now)) {
    stuck_since_.reset();
    return std::nullopt;
  }
  if (settling_.settle_like_previous_segments(now, effects)) {
    effects.wake_by(now);  // The next round opens the following segments.
    return std::nullopt;
  }
  if (!stuck_since_) stuck_since_ = now;
  const Error* missing = nobody_has_the_model(situation_);
  const bool is_hopeless =
      is_local_model_ && missing != nullptr && missing->code == Code::kNotFound;
  const Duration wait = situation_.owners.wait_for_others(quorum_wait_);
  const Instant due = *stuck_since_ + (is_hopeless ? std::min(wait, kMissingDirectoryWait) : wait);
  effects.wake_by(due);
  if (now < due) return std::nullopt;
  stuck_since_ = now;  // What has no answer yet waits on.
  if (const Error* objection = open_objection()) return *objection;
  if (change_ && holders_.empty()) return change_;
  if (missing != nullptr) {
    return missing->in(missing->code == Code::kNotFound
                           ? "no machine of this pool has the model"
                           : "no machine of this pool can run the model");
  }
  settling_.settle_whatever_agrees(now, effects);
  return std::nullopt;
}

// ---- Where machines say that it cannot work.

// As many say so as an item wants votes, but two are enough.
std::optional<Error> Failing::object(const std::string& machine, const Error& error) {
  objections_.insert_or_assign(machine, error);
  std::set<std::string> machines;
  for (const auto& [name, why] : objections_) machines.insert(name);
  const size_t voices = count_voices(situation_, machines);
  const bool is_confirmed = voices >= std::min<size_t>(2, redundancy_);
  if (!is_refuted() && is_confirmed) return error;
  MUSTER_PROBE("one machine says that the job cannot work");
  return std::nullopt;
}

// Somebody could.
bool Failing::is_refuted() const {
  return situation_.machines.any_was_ready() || !items_.progress().answered_classes().empty();
}

const Error* Failing::open_objection() const {
  return objections_.empty() || is_refuted() ? nullptr : &objections_.begin()->second;
}

}  // namespace muster::roles::coordinator
