#pragma once

#include <grpcpp/grpcpp.h>

#include <functional>
#include <memory>

#include "base/result.h"
#include "dial/tunnel.h"
#include "io/mesh/membership.h"

namespace muster::io {

// A node's additional connection to the server, for the Weights or the Pages service. No heartbeat
// or lease waits behind what it carries.
struct SideChannel {
  // It connects on first use. `membership` outlives the object. Every error is kUnavailable,
  // because the node's main connection decides whether a refusal is final.
  static Result<SideChannel> open(Membership& membership);

  std::unique_ptr<dial::Tunnel> tunnel;  // Null without a proxy. It outlives the channel.
  std::shared_ptr<grpc::Channel> channel;
};

// Waits for the only call on `queue`, and cancels it once `is_stopped` returns true.
void await_call(grpc::CompletionQueue& queue, grpc::ClientContext& context,
                const std::function<bool()>& is_stopped);

}  // namespace muster::io
