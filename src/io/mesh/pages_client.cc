#include "io/mesh/pages_client.h"

#include <cstdlib>
#include <ctime>

#include "io/mesh/side_channel.h"
#include "muster/v1/pages.grpc.pb.h"
#include "wire/failure.h"

namespace muster::io {
namespace {

constexpr std::chrono::seconds kPageTimeout{45};
constexpr int64_t kMaxConnectionSeconds = 3600;

}  // namespace

struct PagesClient::Connection {
  int64_t opened_at = std::time(nullptr);
  SideChannel side;
  std::unique_ptr<pb::Pages::Stub> stub;
};

PagesClient::PagesClient(Membership& membership) : membership_(membership) {}

PagesClient::~PagesClient() = default;

Result<std::shared_ptr<PagesClient::Connection>> PagesClient::connect() {
  if (stopped_) return fail(Code::kUnavailable, "the coordinator is stopping");
  std::lock_guard lock(mutex_);
  // An idle channel reconnects with the certificate that it was opened with.
  if (connection_ && std::abs(std::time(nullptr) - connection_->opened_at) < kMaxConnectionSeconds)
    return connection_;
  auto connection = std::make_shared<Connection>();
  MUSTER_TRY(connection->side, SideChannel::open(membership_));
  connection->stub = pb::Pages::NewStub(connection->side.channel);
  connection_ = connection;
  return connection;
}

void PagesClient::disconnect(const Connection& failed) {
  std::lock_guard lock(mutex_);
  if (connection_.get() == &failed) connection_.reset();
}

template <typename Reply, typename Start>
Result<Reply> PagesClient::call(std::chrono::seconds timeout, const Start& start) {
  MUSTER_TRY(const auto connection, connect());
  Reply reply;
  grpc::Status status;
  grpc::CompletionQueue queue;
  grpc::ClientContext context;
  context.set_deadline(std::chrono::system_clock::now() + timeout);
  const auto pending = start(*connection->stub, &context, &queue);
  pending->Finish(&reply, &status, &reply);
  await_call(queue, context, [this] { return stopped_.load(); });
  if (!status.ok()) {
    disconnect(*connection);
    return fail(Code::kUnavailable, "the server did not answer (" + status.error_message() + ")");
  }
  if (reply.has_failure()) return fail(wire::to_error(reply.failure()));
  return reply;
}

Result<pb::MissingPagesReply> PagesClient::missing(const pb::MissingPages& asked) {
  return call<pb::MissingPagesReply>(kPageTimeout, [&](auto& stub, auto* context, auto* queue) {
    return stub.AsyncMissing(context, asked, queue);
  });
}

Result<pb::PutPageReply> PagesClient::put(const pb::PutPage& asked) {
  return call<pb::PutPageReply>(kPageTimeout, [&](auto& stub, auto* context, auto* queue) {
    return stub.AsyncPut(context, asked, queue);
  });
}

Result<pb::GetPageReply> PagesClient::get(const pb::GetPage& asked) {
  return call<pb::GetPageReply>(kPageTimeout, [&](auto& stub, auto* context, auto* queue) {
    return stub.AsyncGet(context, asked, queue);
  });
}

// A connection that was idle can be stale, which should not make the job wait.
Result<pb::FindAnswersReply> PagesClient::find(const pb::FindAnswers& asked) {
  const auto start = [&](auto& stub, auto* context, auto* queue) {
    return stub.AsyncFind(context, asked, queue);
  };
  auto reply = call<pb::FindAnswersReply>(kPageTimeout, start);
  if (reply || reply.error().code != Code::kUnavailable) return reply;
  return call<pb::FindAnswersReply>(kPageTimeout, start);
}

}  // namespace muster::io
