#include "client/pool_client.h"

#include <fcntl.h>
#include <grpcpp/grpcpp.h>
#include <gtest/gtest.h>
#include <unistd.h>

#include <atomic>
#include <string>

#include "dial/listener_for_test.h"
#include "muster/v1/pool.grpc.pb.h"
#include "wire/failure.h"
#include "wire/release.h"

namespace muster::client {
namespace {

// Is lost with the first order before it has answered.
class LostOnce final : public pb::Pool::Service {
 public:
  grpc::Status Status(grpc::ServerContext*, const pb::GetStatus*, pb::PoolStatus* reply) override {
    reply->set_release(wire::kRelease);
    return grpc::Status::OK;
  }
  grpc::Status Submit(grpc::ServerContext*, const pb::Submit*, pb::SubmitReply* reply) override {
    if (orders++ == 0) return {grpc::StatusCode::UNAVAILABLE, "lost"};
    reply->set_job("j");
    return grpc::Status::OK;
  }
  std::atomic<int> orders = 0;
};

// A client tries to connect about once a second: so often not within the 5 s for which it waits for
// a server that has nothing of it.
TEST(PoolClientTest, AServerThatMayHaveTakenTheOrderIsWaitedForLonger) {
  constexpr int kInVain = 7;
  using Acceptor = grpc::experimental::ExternalConnectionAcceptor;
  LostOnce service;
  grpc::ServerBuilder builder;
  builder.RegisterService(&service);
  const auto acceptor = builder.experimental().AddExternalConnectionAcceptor(
      grpc::ServerBuilder::experimental_type::ExternalConnectionType::FROM_FD,
      grpc::InsecureServerCredentials());
  const auto server = builder.BuildAndStart();
  std::atomic<int> came = 0;
  dial::Listener listener([&](int socket) {
    const int before = came++;
    if (before > 0 && before <= kInVain) return;
    Acceptor::NewConnectionParameters connection;
    connection.fd = ::dup(socket);
    ::fcntl(connection.fd, F_SETFL, O_NONBLOCK);
    acceptor->HandleNewConnection(&connection);
  });
  PoolClient pool({.address = "127.0.0.1:" + std::to_string(listener.port), .insecure = true});
  pb::JobRequest request;
  request.set_model("lab/m");
  const auto reply = pool.submit(request);
  ASSERT_TRUE(reply) << reply.error().message;
  EXPECT_EQ(reply->job(), "j");
}

// Accepts every request, as a server does that ignores the fields it does not know.
class ServerOfRelease final : public pb::Pool::Service {
 public:
  grpc::Status Status(grpc::ServerContext*, const pb::GetStatus*, pb::PoolStatus* reply) override {
    reply->set_release(release);
    return grpc::Status::OK;
  }
  grpc::Status Submit(grpc::ServerContext*, const pb::Submit*, pb::SubmitReply*) override {
    ++submissions;
    return grpc::Status::OK;
  }
  std::atomic<uint32_t> release = 0;
  std::atomic<int> submissions = 0;
};

TEST(PoolClientTest, ARequestNeverReachesAnOldServer) {
  ServerOfRelease service;
  int port = 0;
  grpc::ServerBuilder builder;
  builder.RegisterService(&service);
  builder.AddListeningPort("127.0.0.1:0", grpc::InsecureServerCredentials(), &port);
  const auto server = builder.BuildAndStart();
  PoolClient pool({.address = "127.0.0.1:" + std::to_string(port), .insecure = true});
  pb::JobRequest request;
  request.set_model("lab/m");
  service.release = wire::kRelease - 1;
  const auto refused = pool.submit(request);
  ASSERT_FALSE(refused);
  EXPECT_EQ(refused.error().code, Code::kUnsupported);
  EXPECT_NE(refused.error().message.find("upgrade the server"), std::string::npos);
  EXPECT_EQ(service.submissions, 0);

  service.release = wire::kRelease;
  EXPECT_TRUE(pool.submit(request));
  EXPECT_EQ(service.submissions, 1);
}

class BusyTwice final : public pb::Pool::Service {
 public:
  grpc::Status Status(grpc::ServerContext*, const pb::GetStatus*, pb::PoolStatus* reply) override {
    reply->set_release(wire::kRelease);
    return grpc::Status::OK;
  }
  grpc::Status Cancel(grpc::ServerContext*, const pb::CancelJob*, pb::CancelReply* reply) override {
    if (++calls <= 2) *reply->mutable_failure() = wire::to_failure({Code::kTryLater, "busy"});
    return grpc::Status::OK;
  }
  std::atomic<int> calls = 0;
};

TEST(PoolClientTest, CancelWaitsWhileTheJobIsBeingUpdated) {
  BusyTwice service;
  int port = 0;
  grpc::ServerBuilder builder;
  builder.RegisterService(&service);
  builder.AddListeningPort("127.0.0.1:0", grpc::InsecureServerCredentials(), &port);
  const auto server = builder.BuildAndStart();
  PoolClient pool({.address = "127.0.0.1:" + std::to_string(port), .insecure = true});
  EXPECT_TRUE(pool.cancel({}));
  EXPECT_EQ(service.calls, 3);
}

}  // namespace
}  // namespace muster::client
