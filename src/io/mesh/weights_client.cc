#include "io/mesh/weights_client.h"

#include <grpcpp/grpcpp.h>

#include "io/mesh/side_channel.h"
#include "muster/v1/weights.grpc.pb.h"
#include "wire/failure.h"

namespace muster::io {
namespace {

constexpr std::chrono::seconds kChunkTimeout{45};

}  // namespace

struct WeightsClient::Connection {
  SideChannel side;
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
  auto connection = std::make_unique<Connection>();
  MUSTER_TRY(connection->side, SideChannel::open(address_, dialer_, credentials_.get()));
  connection->stub = pb::Weights::NewStub(connection->side.channel);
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
    await_call(queue, context, [&] { return fetch.stopped(); });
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
