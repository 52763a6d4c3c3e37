#include "roles/coordinator/failing.h"

#include <algorithm>

#include "base/probe.h"
#include "roles/coordinator/scheduling/waiting.h"
#include "roles/coordinator/state/voters.h"
#include "wire/short_id.h"

namespace muster::roles::coordinator {
namespace {

std::string describe_excluded(const Items& items, const Item& item) {
  return items.frozen().name_of(item) + " failed twice on each of " + short_ids(item.excluded()) +
         " (" + item.last_failure + ")";
}

}  // namespace

// ---- Where nobody can vote.

// Nothing of this job can run.
bool Failing::cannot_go_on(Instant now) const {
  if (!coordinator::is_stuck(situation_, now) || classes_.is_asking()) return false;
  // Without a class nothing has begun, unless it cannot.
  return !items_.rules().classes.empty() || open_objection() != nullptr ||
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
  const Instant due =
      *stuck_since_ + (is_hopeless ? std::min(quorum_wait_, kMissingDirectoryWait) : quorum_wait_);
  effects.wake_by(due);
  if (now < due) return std::nullopt;
  stuck_since_ = now;  // What has no answer yet waits on.
  if (const Error* objection = open_objection()) return *objection;
  if (missing != nullptr) {
    return missing->in(missing->code == Code::kNotFound
                           ? "no machine of this pool has the model"
                           : "no machine of this pool can run the model");
  }
  const Settling::Impasse impasse = settling_.settle_whatever_agrees(now, effects);
  if (impasse.leading_class) classes_.ask_for(now, *impasse.leading_class, effects);
  return impasse.dispute;
}

// ---- Where attempts fail.

void Failing::excuse(Instant now) {
  stuck_since_.reset();
  for (auto& [index, since] : excluded_since_) since = now;
}

std::optional<Error> Failing::watch_excluded(Instant now, Effects& effects) {
  for (auto& [index, since] : excluded_since_) {
    const Item& item = items_[index];
    const bool may_be_tried = situation_.machines.others_may_come(now) || classes_.is_asking() ||
                              !has_nobody(situation_, item);
    if (may_be_tried) {
      since = now;
      continue;
    }
    const Instant due = since + quorum_wait_;
    effects.wake_by(due);
    if (now < due) continue;
    MUSTER_PROBE("an item fails on every machine");
    return Error{Code::kFailed,
                 describe_excluded(items_, item) + ", and no further machine can try"};
  }
  return std::nullopt;
}

std::string Failing::waiting_reason() const {
  for (const auto& [index, since] : excluded_since_) {
    if (!has_nobody(situation_, items_[index])) continue;
    return describe_excluded(items_, items_[index]) + "; waiting for another machine";
  }
  return "";
}

// ---- Where machines say that it cannot work.

// As many say so as an item wants votes, but two are enough.
std::optional<Error> Failing::object(const std::string& machine, Objections::Subject subject,
                                     const Error& error) {
  objections_.add(subject, machine, error);
  const size_t voices = objections_.voices(subject, [this](const std::string& name) {
    const std::string* owner = situation_.machines.owner(name);
    return situation_.owners.are_many() && owner != nullptr ? *owner : name;
  });
  const bool is_confirmed = voices >= std::min<size_t>(2, redundancy_);
  if (!is_refuted(subject) && is_confirmed) return error;
  MUSTER_PROBE("one machine says that the job cannot work");
  return std::nullopt;
}

// Somebody could.
bool Failing::is_refuted(Objections::Subject subject) const {
  if (subject == Objections::kModel) {
    return situation_.machines.any_was_ready() || !items_.answered_classes().empty();
  }
  const Item& item = items_[static_cast<uint32_t>(subject)];
  return item.votes.size() > 0 || item.is_settled();
}

const Error* Failing::open_objection() const {
  return objections_.open([this](Objections::Subject subject) { return is_refuted(subject); });
}

}  // namespace muster::roles::coordinator
