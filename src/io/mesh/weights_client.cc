#include "io/mesh/weights_client.h"

#include <grpcpp/grpcpp.h>

#include <deque>

#include "io/mesh/side_channel.h"
#include "muster/v1/weights.grpc.pb.h"
#include "wire/failure.h"
#include "wire/model/shared_weights.h"

namespace muster::io {
namespace {

constexpr std::chrono::seconds kChunkTimeout{45};

}  // namespace

struct WeightsClient::Connection {
  // A call in flight. Destroying it cancels it.
  struct Call {
    ~Call() {
      if (!reader || has_ended) return;
      context.TryCancel();
      await_call(queue, context, [] { return true; });
    }

    pb::DownloadChunk request;
    pb::DownloadChunkReply reply;
    grpc::Status status;
    grpc::CompletionQueue queue;
    grpc::ClientContext context;
    std::unique_ptr<grpc::ClientAsyncResponseReader<pb::DownloadChunkReply>> reader;
    std::chrono::steady_clock::time_point begun = std::chrono::steady_clock::now();
    bool has_ended = false;
  };

  SideChannel side;
  std::unique_ptr<pb::Weights::Stub> stub;
  std::deque<Call> calls;  // For consecutive chunks of one file.
};

WeightsClient::WeightsClient(Membership& membership, std::string machine)
    : membership_(membership), machine_(std::move(machine)) {}

WeightsClient::~WeightsClient() = default;

Status WeightsClient::connect() {
  auto connection = std::make_unique<Connection>();
  MUSTER_TRY(connection->side, SideChannel::open(membership_));
  connection->stub = pb::Weights::NewStub(connection->side.channel);
  connection_ = std::move(connection);
  return {};
}

void WeightsClient::request(const pb::SharedFile& file, uint64_t offset, bool report_damage) {
  Connection::Call& call = connection_->calls.emplace_back();
  call.request.set_digest(file.digest());
  call.request.set_offset(offset);
  call.request.set_machine(machine_);
  call.request.set_report_damage(report_damage);
  call.context.set_deadline(std::chrono::system_clock::now() + kChunkTimeout);
  call.reader = connection_->stub->AsyncDownload(&call.context, call.request, &call.queue);
  call.reader->Finish(&call.reply, &call.status, &call);
}

// Waits for the oldest call.
Result<std::string> WeightsClient::take_reply(const Fetch& fetch) {
  Connection::Call& call = connection_->calls.front();
  await_call(call.queue, call.context, fetch.stopped);
  call.has_ended = true;
  const grpc::Status status = call.status;
  pb::DownloadChunkReply reply = std::move(call.reply);
  const auto elapsed = std::chrono::steady_clock::now() - call.begun;
  connection_->calls.pop_front();
  status.ok() && !reply.has_failure() ? window_.on_success(elapsed) : window_.on_setback();
  if (!status.ok()) {
    connection_.reset();
    return fail(Code::kUnavailable, "the server did not answer (" + status.error_message() + ")");
  }
  if (reply.has_failure()) return fail(wire::to_error(reply.failure()));
  return std::move(*reply.mutable_data());
}

Result<std::string> WeightsClient::read(const pb::SharedFile& file, uint64_t offset,
                                        const Fetch& fetch) {
  if (!connection_) MUSTER_TRY_STATUS(connect());
  auto& calls = connection_->calls;
  if (calls.empty() || calls.front().request.offset() != offset ||
      calls.front().request.digest() != file.digest()) {
    calls.clear();
    request(file, offset, false);
  }
  while (calls.size() < window_.size()) {
    const uint64_t next = calls.back().request.offset() + wire::kSharedChunkBytes;
    if (next >= file.bytes()) break;
    request(file, next, false);
  }
  const bool may_be_too_many = window_.size() > 1;
  auto data = take_reply(fetch);
  // The window has shrunk, which is all that a busy server needs.
  if (!data && data.error().code == Code::kTryLater && may_be_too_many)
    return read(file, offset, fetch);
  return data;
}

// If the report is lost, the next download repeats it.
void WeightsClient::report_damage(const pb::SharedFile& file, const Fetch& fetch) {
  if (!connection_ && !connect()) return;
  connection_->calls.clear();
  request(file, 0, true);
  (void)take_reply(fetch);
}

void WeightsClient::close() {
  connection_.reset();
  window_ = {};
}

}  // namespace muster::io
