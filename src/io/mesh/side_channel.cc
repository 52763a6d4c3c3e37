#include "io/mesh/side_channel.h"

#include "identity/channels/client_credentials.h"
#include "io/mesh/limits.h"

namespace muster::io {
namespace {

constexpr std::chrono::milliseconds kStopPoll{200};

grpc::ChannelArguments side_channel_arguments() {
  grpc::ChannelArguments arguments;
  arguments.SetInt(GRPC_ARG_USE_LOCAL_SUBCHANNEL_POOL, 1);  // Never the node's own connection.
  arguments.SetInt(GRPC_ARG_ENABLE_HTTP_PROXY, 0);
  arguments.SetMaxReceiveMessageSize(kMaxReceivedBytes);
  identity::set_server_name(arguments);
  return arguments;
}

}  // namespace

Result<SideChannel> SideChannel::open(Membership& membership) {
  const auto credentials = membership.credentials();
  if (!credentials) return fail(Code::kUnavailable, credentials.error().message);
  SideChannel side;
  if (membership.dialer().route().proxy) {
    MUSTER_TRY(side.tunnel, dial::Tunnel::open(membership.dialer()));
  }
  const std::string target = side.tunnel ? side.tunnel->target() : membership.address();
  side.channel = grpc::CreateCustomChannel(target, *credentials, side_channel_arguments());
  return side;
}

void await_call(grpc::CompletionQueue& queue, grpc::ClientContext& context,
                const std::function<bool()>& is_stopped) {
  void* tag = nullptr;
  bool ok = false;
  while (queue.AsyncNext(&tag, &ok, std::chrono::system_clock::now() + kStopPoll) ==
         grpc::CompletionQueue::TIMEOUT) {
    if (is_stopped()) context.TryCancel();
  }
  queue.Shutdown();
  while (queue.Next(&tag, &ok)) {
  }
}

}  // namespace muster::io
