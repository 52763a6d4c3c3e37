#include "io/mesh/weights_client.h"

#include <grpcpp/grpcpp.h>

#include "dial/tunnel.h"
#include "identity/channels/client_credentials.h"
#include "io/mesh/limits.h"
#include "muster/v1/weights.grpc.pb.h"
#include "wire/failure.h"
#include "wire/shared_weights.h"

namespace muster::io {
namespace {

constexpr std::chrono::seconds kChunkTimeout{45};
constexpr std::chrono::milliseconds kStopPoll{200};

grpc::ChannelArguments download_arguments() {
  grpc::ChannelArguments arguments;
  arguments.SetInt(GRPC_ARG_USE_LOCAL_SUBCHANNEL_POOL, 1);  // Never the node's own connection.
  arguments.SetInt(GRPC_ARG_ENABLE_HTTP_PROXY, 0);
  // A whole chunk fits into the window.
  arguments.SetInt(GRPC_ARG_HTTP2_STREAM_LOOKAHEAD_BYTES,
                   static_cast<int>(2 * wire::kSharedChunkBytes));
  arguments.SetInt(GRPC_ARG_HTTP2_BDP_PROBE, 0);
  arguments.SetMaxReceiveMessageSize(kMaxReceivedBytes);
  identity::set_server_name(arguments);
  return arguments;
}

// Waits for the only call on `queue`, and cancels it once the model is no longer wanted.
void await_call(grpc::CompletionQueue& queue, grpc::ClientContext& context, const Fetch& fetch) {
  void* tag = nullptr;
  bool ok = false;
  while (queue.AsyncNext(&tag, &ok, std::chrono::system_clock::now() + kStopPoll) ==
         grpc::CompletionQueue::TIMEOUT) {
    if (fetch.stopped()) context.TryCancel();
  }
  queue.Shutdown();
  while (queue.Next(&tag, &ok)) {
  }
}

}  // namespace

struct WeightsClient::Connection {
  std::unique_ptr<dial::Tunnel> tunnel;  // Null without a proxy. It outlives the stub.
  std::unique_ptr<pb::Weights::Stub> stub;
};

WeightsClient::WeightsClient(const identity::Access& server, const NodeCredentials& credentials,
                             std::string machine)
    : address_(server.address),
      machine_(std::move(machine)),
      credentials_(credentials),
      dialer_(server.route()) {}

WeightsClient::~WeightsClient() = default;

Status WeightsClient::connect() {
  const auto credentials = credentials_.get();
  if (!credentials) return fail(Code::kUnavailable, "this machine has not joined the pool yet");
  auto connection = std::make_unique<Connection>();
  if (dialer_.route().proxy) {
    MUSTER_TRY(connection->tunnel, dial::Tunnel::open(dialer_));
  }
  const std::string target = connection->tunnel ? connection->tunnel->target() : address_;
  connection->stub =
      pb::Weights::NewStub(grpc::CreateCustomChannel(target, credentials, download_arguments()));
  connection_ = std::move(connection);
  return {};
}

Result<std::string> WeightsClient::call(const pb::SharedFile& file, uint64_t offset,
                                        bool report_damage, const Fetch& fetch) {
  if (!connection_) MUSTER_TRY_STATUS(connect());
  pb::DownloadChunk request;
  request.set_digest(file.digest());
  request.set_offset(offset);
  request.set_machine(machine_);
  request.set_report_damage(report_damage);
  pb::DownloadChunkReply reply;
  grpc::Status status;
  {
    grpc::CompletionQueue queue;
    grpc::ClientContext context;
    context.set_deadline(std::chrono::system_clock::now() + kChunkTimeout);
    const auto pending = connection_->stub->AsyncDownload(&context, request, &queue);
    pending->Finish(&reply, &status, &reply);
    await_call(queue, context, fetch);
  }
  if (!status.ok()) {
    close();
    return fail(Code::kUnavailable, "the server did not answer (" + status.error_message() + ")");
  }
  if (reply.has_failure()) return fail(wire::to_error(reply.failure()));
  return std::move(*reply.mutable_data());
}

Result<std::string> WeightsClient::read(const pb::SharedFile& file, uint64_t offset,
                                        const Fetch& fetch) {
  return call(file, offset, false, fetch);
}

void WeightsClient::report_damage(const pb::SharedFile& file, const Fetch& fetch) {
  (void)call(file, 0, true, fetch);  // If this is lost, the next download reports it.
}

void WeightsClient::close() { connection_.reset(); }

}  // namespace muster::io
