#include "io/mesh/service_call.h"

#include "base/guarded.h"
#include "wire/bounds.h"
#include "wire/envelope.h"
#include "wire/failure.h"

namespace muster::io {
namespace {

constexpr std::chrono::seconds kRoleTimeout{30};

}  // namespace

bool CallSlots::take(const std::string& caller) {
  std::lock_guard lock(mutex_);
  if (callers_.size() >= in_all_ || callers_.count(caller) >= of_one_) return false;
  callers_.insert(caller);
  return true;
}

void CallSlots::give_back(const std::string& caller) {
  std::lock_guard lock(mutex_);
  callers_.erase(callers_.find(caller));
}

bool ServiceCall::admit(const Status& enabled) {
  const Status may = peer_ ? enabled : fail(peer_.error());
  if (!may) end(may);
  return may.has_value();
}

void ServiceCall::authorize(pb::Envelope envelope, OnAllowed on_allowed) {
  *envelope.mutable_holder() = peer_->holder;
  if (const Status fits = wire::check_bounds(envelope); !fits) return end(fits);
  on_allowed_ = std::move(on_allowed);
  is_waiting_ = true;
  name_ = lines_.add_call(shared_from_this());
  *envelope.mutable_from() = wire::address(pb::ROLE_CLIENT, name_);
  if (!lines_.ask_server(std::move(envelope), [] {})) stop_waiting();
}

bool ServiceCall::take_slot(CallSlots& slots, const std::string& caller) {
  if (!slots.take(caller)) {
    end_as_busy();
    return false;
  }
  slots_ = &slots;
  slot_caller_ = caller;
  return true;
}

void ServiceCall::finish_on(WorkThread<Task>& thread, std::function<Status()> work) {
  auto task = [self = shared_from_this(), work = std::move(work)] { self->end(guarded(work)); };
  if (!thread.put(std::move(task))) end_as_busy();
}

void ServiceCall::end(const Status& status) {
  if (!status) *failure_() = wire::to_failure(wire::in_words(status).error());
  Finish(grpc::Status::OK);
}

void ServiceCall::answer(const pb::Envelope& envelope) {
  if (!is_waiting_.exchange(false)) return;
  if (envelope.has_refused()) return end(fail(Code::kPermission, envelope.refused().reason()));
  on_allowed_(envelope);
}

void ServiceCall::tick(Instant now) {
  if (now - begun_ > kRoleTimeout) stop_waiting();
}

void ServiceCall::OnDone() {
  if (!name_.empty()) lines_.remove_call(name_);
  if (slots_ != nullptr) slots_->give_back(slot_caller_);
  self_.reset();
}

void ServiceCall::stop_waiting() {
  if (is_waiting_.exchange(false)) end_as_busy();
}

void ServiceCall::end_as_busy() {
  end(fail(Code::kTryLater, "the server is busy with other transfers; try again soon"));
}

}  // namespace muster::io
