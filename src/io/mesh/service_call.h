#pragma once

#include <grpcpp/grpcpp.h>

#include <atomic>
#include <functional>
#include <memory>
#include <mutex>
#include <set>
#include <string>

#include "io/mesh/lines.h"
#include "io/mesh/peer.h"
#include "io/work_thread.h"

namespace muster::io {

// Limits the calls in flight, in total and for one caller. Thread-safe.
class CallSlots {
 public:
  CallSlots(size_t in_all, size_t of_one) : in_all_(in_all), of_one_(of_one) {}

  [[nodiscard]] bool take(const std::string& caller);
  void give_back(const std::string& caller);

 private:
  const size_t in_all_, of_one_;
  std::mutex mutex_;
  std::multiset<std::string> callers_;  // Guarded.
};

// One RPC of a service that works outside the server's role: Weights or Pages. Only its current
// owner may finish it: first the handler, then the event that ends the wait for the role (its
// answer, a timeout or a cancellation), then a task on one of the service's threads.
class ServiceCall final : public grpc::ServerUnaryReactor,
                          public Call,
                          public std::enable_shared_from_this<ServiceCall> {
 public:
  using Task = std::function<void()>;
  using OnAllowed = std::function<void(const pb::Envelope& answer)>;

  // `failure` gives the reply's field. `lines` outlives the gRPC server.
  ServiceCall(Lines& lines, Result<Peer> peer, std::function<pb::Failure*()> failure)
      : lines_(lines), peer_(std::move(peer)), failure_(std::move(failure)) {}

  // The call keeps itself alive until gRPC is done with it. `secure`: callers have certificates.
  template <typename Reply>
  static std::shared_ptr<ServiceCall> start(Lines& lines, bool secure,
                                            const grpc::CallbackServerContext& context,
                                            size_t request_bytes, Reply* reply) {
    const auto connection = lines.half_said.find(context.peer());
    connection->heard(request_bytes);
    connection->sent();
    auto call = std::make_shared<ServiceCall>(lines, Peer::of(context, secure),
                                              [reply] { return reply->mutable_failure(); });
    call->self_ = call;
    return call;
  }

  // Refuses the call if the caller has no certificate or `enabled` is an error.
  [[nodiscard]] bool admit(const Status& enabled);
  [[nodiscard]] const Peer& peer() const { return *peer_; }

  // Sends the envelope to the role in the caller's name. `on_allowed` gets any answer but a
  // refusal; it runs on the loop and must not block.
  void authorize(pb::Envelope envelope, OnAllowed on_allowed);
  // Refuses the call if there is no free slot. `slots` outlives the gRPC server.
  [[nodiscard]] bool take_slot(CallSlots& slots, const std::string& caller);
  // Ends the call with the outcome of `work`.
  void finish_on(WorkThread<Task>& thread, std::function<Status()> work);
  void end(const Status& status);

  void answer(const pb::Envelope& envelope) override;
  void tick(Instant now) override;
  void OnCancel() override { stop_waiting(); }
  void OnDone() override;

 private:
  void stop_waiting();
  void end_as_busy();

  Lines& lines_;
  const Result<Peer> peer_;
  const std::function<pb::Failure*()> failure_;
  const Instant begun_ = std::chrono::steady_clock::now();
  std::string name_;
  OnAllowed on_allowed_;
  std::atomic<bool> is_waiting_ = false;
  CallSlots* slots_ = nullptr;  // Set while it holds a slot for `slot_caller_`.
  std::string slot_caller_;
  std::shared_ptr<ServiceCall> self_;
};

}  // namespace muster::io
