// Both ends of lines over real sockets: what strangers and other nodes do to a line does not hurt
// it.
#include <gmock/gmock.h>
#include <grpcpp/grpcpp.h>
#include <grpcpp/impl/client_unary_call.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <atomic>
#include <chrono>
#include <future>
#include <thread>

#include "dial/reserved_port.h"
#include "io/mesh/desk_for_test.h"
#include "io/mesh/mesh_client.h"
#include "io/mesh/mesh_server.h"
#include "io/mesh/node_line.h"
#include "io/mesh/read_budget.h"
#include "muster/v1/pool.grpc.pb.h"
#include "wire/envelope.h"
#include "wire/records/keys.h"
#include "wire/release.h"

namespace muster::io {
namespace {

// A node that says what the test wants, and reads only when the test wants.
class Stranger {
 public:
  explicit Stranger(const std::string& address) {
    grpc::ChannelArguments arguments;
    arguments.SetInt(GRPC_ARG_USE_LOCAL_SUBCHANNEL_POOL, 1);
    stub_ = pb::Mesh::NewStub(
        grpc::CreateCustomChannel(address, grpc::InsecureChannelCredentials(), arguments));
    context_.set_wait_for_ready(true);
    stream_ = stub_->Connect(&context_);
  }
  ~Stranger() {
    context_.TryCancel();
    stream_->Finish();
  }
  pb::Envelope read() {
    pb::Envelope envelope;
    if (!stream_->Read(&envelope)) envelope.Clear();
    return envelope;
  }
  bool say(const pb::Envelope& envelope) { return stream_->Write(envelope); }
  void greet(const std::string& storage_address = "") {
    pb::Envelope envelope;
    auto* hello = envelope.mutable_hello();
    hello->set_public_key(keys_.public_key());
    hello->set_signature(keys_.sign(wire::hello_bytes(read().challenge().nonce())));
    hello->set_role_flag(pb::ROLE_FLAG_AUTO);
    hello->set_storage_address(storage_address);
    EXPECT_TRUE(say(envelope));
  }
  std::string machine() const { return wire::machine_id(keys_.public_key()); }

 private:
  MachineKeys keys_ = new_keys();
  std::unique_ptr<pb::Mesh::Stub> stub_;
  grpc::ClientContext context_;
  std::unique_ptr<grpc::ClientReaderWriter<pb::Envelope, pb::Envelope>> stream_;
};

// Something that a worker may say to a coordinator, a store, the server.
pb::Envelope to(const std::string& machine, pb::Role role = pb::ROLE_COORDINATOR) {
  pb::Envelope envelope = wire::envelope_to(wire::address(role, machine));
  envelope.mutable_from()->set_role(pb::ROLE_WORKER);
  return envelope;
}
pb::Envelope word(pb::Envelope envelope, const std::string& text) {
  envelope.mutable_preparing()->set_what(text);
  return envelope;
}
pb::Envelope bulk(const std::string& machine, size_t bytes) {
  constexpr size_t kPart = 50'000;
  pb::Envelope envelope = to(machine, pb::ROLE_STORAGE);
  for (size_t left = bytes; left > 0; left -= std::min(left, kPart)) {
    envelope.mutable_put()->add_records()->set_body(std::string(std::min(left, kPart), 'x'));
  }
  return envelope;
}
pb::Envelope to_server(const std::string& text) {
  pb::Envelope envelope = to("", pb::ROLE_SERVER);
  envelope.mutable_from()->set_role(pb::ROLE_STORAGE);
  envelope.mutable_store_state()->set_problem(text);
  return envelope;
}
// As much as a node may say to the server at once.
pb::Envelope long_to_server() {
  pb::Envelope envelope = to("", pb::ROLE_SERVER);
  for (int i = 0; i < 64; ++i) {
    envelope.mutable_refusals()->add_refusals()->set_what(std::string(500, 'x'));
  }
  return envelope;
}

class MeshTest : public testing::Test {
 protected:
  void SetUp() override {
    mesh_.on_refusal = [this](const std::string& machine, const std::string& why) {
      std::lock_guard lock(desk_.mutex);
      refusals_.emplace_back(machine, why);
      desk_.changed.notify_all();
    };
    ASSERT_TRUE(mesh_.listen("127.0.0.1", port_, nullptr));
  }
  std::unique_ptr<Stranger> join() {
    auto stranger = std::make_unique<Stranger>(address_);
    stranger->greet();
    desk_.wait([&, joined = ++joined_] { return desk_.count<roles::NodeJoined>() == joined; });
    return stranger;
  }
  std::string next_word(Stranger& node) {
    while (true) {
      const auto envelope = node.read();
      if (envelope.body_case() == pb::Envelope::BODY_NOT_SET) return "the line is closed";
      if (envelope.has_preparing()) return envelope.preparing().what();
    }
  }
  std::string next_problem() {
    while (true) {
      const auto envelope = desk_.take();
      if (!envelope.has_heartbeat()) return envelope.store_state().problem();
    }
  }

  const dial::ReservedPort reserved_ = *dial::reserve_port();
  const int port_ = reserved_.number;
  const std::string address_ = "127.0.0.1:" + std::to_string(port_);
  Desk desk_;
  MeshServer mesh_{desk_};
  std::vector<std::pair<std::string, std::string>> refusals_;
  size_t joined_ = 0;
};

TEST_F(MeshTest, AFloodNeitherClosesTheVictimsLineNorShutsOthersOut) {
  auto victim = join(), flood = join(), honest = join();
  for (int i = 0; i < 100; ++i) flood->say(bulk(victim->machine(), 1000 << 10));
  flood->say(to_server("flooded"));
  EXPECT_EQ(next_problem(), "flooded");
  honest->say(word(to(victim->machine()), "from a peer"));
  honest->say(to_server("said"));
  EXPECT_EQ(next_problem(), "said");
  mesh_.send(word(to(victim->machine()), "from the server"));
  EXPECT_EQ(next_word(*victim), "from the server");
  EXPECT_EQ(next_word(*victim), "from a peer");
  EXPECT_EQ(desk_.count<roles::NodeLeft>(), 0u);
}

TEST_F(MeshTest, WhoSpeaksOnlyToOtherNodesIsHeardByTheServer) {
  const auto began = std::chrono::steady_clock::now();
  auto node = join(), other = join();
  for (int i = 0; i < 3; ++i) {
    if (i == 1) std::this_thread::sleep_for(NodeLine::kVouchEvery);  // It is about time.
    node->say(word(to(other->machine()), "busy"));
    EXPECT_EQ(next_word(*other), "busy");
  }
  node->say(to_server("that is all"));
  int beats = 0;
  for (auto heard = desk_.take(); heard.has_heartbeat(); heard = desk_.take(), ++beats) {
    EXPECT_EQ(heard.from().machine(), node->machine());
    EXPECT_FALSE(heard.heartbeat().leaving());
  }
  EXPECT_GE(beats, 1);
  EXPECT_LE(beats, (std::chrono::steady_clock::now() - began) / NodeLine::kVouchEvery);
}

TEST_F(MeshTest, ALineIsReadAsFastAsTheLoopTakes) {
  auto flood = join();
  constexpr int kMessages = 1200;
  std::thread writer([&] {
    for (int i = 0; i < kMessages; ++i) flood->say(long_to_server());
  });
  desk_.wait([&] { return desk_.bytes >= ReadBudget::kBytes; });
  join();  // Others are heard meanwhile.
  for (int i = 0; i < kMessages; ++i) {
    EXPECT_EQ(desk_.take().refusals().refusals_size(), 64);
  }
  writer.join();
  EXPECT_LE(desk_.peak, ReadBudget::kBytes + (101 << 10));
}

TEST_F(MeshTest, AStreamWithoutAHelloIsEnded) {
  Stranger stranger(address_);
  EXPECT_TRUE(stranger.read().has_challenge());
  EXPECT_EQ(stranger.read().body_case(), pb::Envelope::BODY_NOT_SET);
}

TEST_F(MeshTest, ALineThatDoesNotBeginWithAHelloIsToldSo) {
  Stranger stranger(address_);
  EXPECT_TRUE(stranger.read().has_challenge());
  stranger.say(to_server("let me in"));
  EXPECT_THAT(stranger.read().refused().reason(), testing::HasSubstr("must be a Hello"));
  EXPECT_EQ(stranger.read().body_case(), pb::Envelope::BODY_NOT_SET);
}

TEST_F(MeshTest, WhoSaysTooMuchOfHimselfIsToldWhat) {
  Stranger stranger(address_);
  stranger.greet(std::string(101, 'a'));
  EXPECT_THAT(stranger.read().refused().reason(), testing::HasSubstr("Hello.storage_address"));
}

TEST_F(MeshTest, WhatOnlyTheServerSaysIsNotRelayed) {
  auto victim = join(), rogue = join();
  pb::Envelope refused = to(victim->machine()), challenge = refused, state = refused;
  refused.mutable_refused()->set_reason("go away");
  challenge.mutable_challenge()->set_nonce("sign this");
  state.mutable_pool_state()->set_revision(uint64_t{1} << 60);
  for (const auto& envelope : {refused, challenge, state}) rogue->say(envelope);
  rogue->say(word(to(victim->machine()), "hello"));
  const auto got = victim->read();
  EXPECT_EQ(got.preparing().what(), "hello") << got.ShortDebugString();
  desk_.wait([&] { return refusals_.size() == 3; });
  EXPECT_EQ(mesh_.refused().messages, 3u);
  for (const auto& [machine, why] : refusals_) {
    EXPECT_EQ(machine, rogue->machine());
    EXPECT_THAT(why, testing::HasSubstr("from a worker to "));
  }
}

TEST_F(MeshTest, TheServersRefusalEndsALine) {
  auto node = join();
  pb::Envelope refused = to(node->machine());
  refused.mutable_refused()->set_reason("silent");
  mesh_.send(refused);
  EXPECT_EQ(node->read().refused().reason(), "silent");
  EXPECT_EQ(node->read().body_case(), pb::Envelope::BODY_NOT_SET);
  desk_.wait([&] { return desk_.count<roles::NodeLeft>() == 1; });
}

TEST_F(MeshTest, WhatIsTooLargeIsLeftOutAndTheLineGoesOn) {
  auto node = join(), other = join();
  mesh_.send(bulk(node->machine(), wire::kMaxEnvelopeBytes));
  other->say(bulk(node->machine(), wire::kMaxEnvelopeBytes));
  other->say(word(to(node->machine()), "after it"));
  EXPECT_EQ(next_word(*node), "after it");
}

TEST_F(MeshTest, ACallWithAFieldThatIsTooLongIsRefused) {
  const auto stub =
      pb::Pool::NewStub(grpc::CreateChannel(address_, grpc::InsecureChannelCredentials()));
  grpc::ClientContext context;
  context.set_deadline(std::chrono::system_clock::now() + std::chrono::minutes(1));
  pb::Watch request;
  request.set_job(std::string(65, 'x'));
  pb::JobUpdate update;
  const auto updates = stub->Watch(&context, request);
  EXPECT_FALSE(updates->Read(&update));
  EXPECT_EQ(updates->Finish().error_code(), grpc::StatusCode::INVALID_ARGUMENT);
}

// By gRPC's own service, as whoever watches over such servers asks.
TEST_F(MeshTest, IsHealthyByTheNameOfEachService) {
  const auto channel = grpc::CreateChannel(address_, grpc::InsecureChannelCredentials());
  const grpc::internal::RpcMethod check("/grpc.health.v1.Health/Check",
                                        grpc::internal::RpcMethod::NORMAL_RPC);
  for (const std::string service : {"", "muster.v1.Mesh", "muster.v1.Pool"}) {
    grpc::ClientContext context;
    context.set_wait_for_ready(true);
    const std::string length(1, static_cast<char>(service.size()));
    const grpc::Slice asked("\x0a" + length + service);  // HealthCheckRequest.service
    const grpc::ByteBuffer request(&asked, 1);
    grpc::ByteBuffer reply;
    const grpc::Status status =
        grpc::internal::BlockingUnaryCall(channel.get(), check, &context, request, &reply);
    EXPECT_TRUE(status.ok()) << service << ": " << status.error_message();
  }
}

Membership without_tls(const std::string& address, const MachineKeys& keys) {
  return Membership({.address = address, .insecure = true}, "", keys, pb::POOL_ROLE_WORKER, "");
}

MeshClient::Signer signer(const MachineKeys& keys) {
  return {keys.public_key(), [&keys](std::string_view bytes) { return keys.sign(bytes); }};
}

TEST_F(MeshTest, TwoMachinesWithOneKeyAreBothTold) {
  const MachineKeys keys = new_keys();
  Desk desks[2];
  std::promise<std::string> news[2];
  Membership memberships[] = {without_tls(address_, keys), without_tls(address_, keys)};
  std::unique_ptr<MeshClient> twins[2];
  for (int i : {0, 1}) {
    twins[i] = std::make_unique<MeshClient>(memberships[i], NodeIdentity{}, signer(keys),
                                            std::vector{pb::ROLE_WORKER}, desks[i]);
    twins[i]->on_trouble = [&, i](const std::string& what) {
      if (what.find("refuses this machine") != std::string::npos) news[i].set_value(what);
    };
    twins[i]->start();
  }
  // Each is let in by a server's first word.
  std::atomic<bool> over = false;
  std::thread server([&] {
    for (size_t seen = 0; !over;) {
      std::string machine;
      desk_.wait([&] { return over || desk_.events.size() > seen; });
      if (over) return;
      {
        std::lock_guard lock(desk_.mutex);
        const auto* joined = std::get_if<roles::NodeJoined>(&desk_.events[seen++]);
        if (joined != nullptr) machine = joined->machine;
      }
      if (!machine.empty()) mesh_.send(word(to(machine), "welcome"));
    }
  });
  for (auto& told : news) {
    const std::string what = told.get_future().get();
    EXPECT_THAT(what, testing::HasSubstr("two machines share an identity: delete machine.key"));
  }
  over = true;
  desk_.post(pb::ROLE_SERVER, roles::Tick{});
  server.join();
}

// Where a node finds this service.
struct Visited {
  explicit Visited(grpc::Service& service) {
    int port = 0;
    grpc::ServerBuilder builder;
    builder.AddListeningPort("127.0.0.1:0", grpc::InsecureServerCredentials(), &port);
    builder.RegisterService(&service);
    server = builder.BuildAndStart();
    address = "127.0.0.1:" + std::to_string(port);
  }
  std::unique_ptr<grpc::Server> server;
  std::string address;
};

// A server that challenges again in the middle of a line.
class Inquisitive final : public pb::Mesh::Service {
 public:
  grpc::Status Connect(grpc::ServerContext*,
                       grpc::ServerReaderWriter<pb::Envelope, pb::Envelope>* stream) override {
    pb::Envelope challenge;
    challenge.mutable_challenge()->set_nonce("first");
    challenge.mutable_challenge()->set_release(wire::kRelease);
    stream->Write(challenge);
    stream->Read(&hello);
    stream->Write(word(to(""), "welcome"));
    challenge.mutable_challenge()->set_nonce("a record of somebody's");
    stream->Write(challenge);
    stream->Write(word(to(""), "asked again"));
    stream->Read(&next);
    read.set_value();
    return grpc::Status::OK;
  }
  pb::Envelope hello, next;
  std::promise<void> read;
};

TEST(MeshClientTest, OnlyTheFirstWordOfALineIsAChallenge) {
  Inquisitive service;
  const Visited visited(service);
  const MachineKeys keys = new_keys();
  Desk desk;
  Membership membership = without_tls(visited.address, keys);
  MeshClient client(membership, NodeIdentity{}, signer(keys), {pb::ROLE_WORKER}, desk);
  client.start();
  EXPECT_EQ(desk.take().preparing().what(), "welcome");
  EXPECT_EQ(desk.take().preparing().what(), "asked again");
  client.send(bulk("", wire::kMaxEnvelopeBytes));  // Left out.
  client.send(word(to("", pb::ROLE_SERVER), "work"));
  service.read.get_future().wait();
  EXPECT_TRUE(
      keys.verify(keys.public_key(), "muster hellofirst", service.hello.hello().signature()));
  EXPECT_EQ(service.next.preparing().what(), "work") << service.next.ShortDebugString();
}

// A server that takes its time to challenge.
class Slow final : public pb::Mesh::Service {
 public:
  grpc::Status Connect(grpc::ServerContext*,
                       grpc::ServerReaderWriter<pb::Envelope, pb::Envelope>* stream) override {
    opened.set_value();
    go_on.get_future().wait();
    pb::Envelope challenge;
    challenge.mutable_challenge()->set_nonce("nonce");
    challenge.mutable_challenge()->set_release(wire::kRelease);
    stream->Write(challenge);
    stream->Read(&first);
    read.set_value();
    for (pb::Envelope rest; stream->Read(&rest);) {
    }
    return grpc::Status::OK;
  }
  pb::Envelope first;
  std::promise<void> opened, go_on, read;
};

// Roles speak whenever they like, so also while a line opens; the server would end one that begins
// with anything but a Hello.
TEST(MeshClientTest, TheFirstWordOnALineIsItsHello) {
  Slow service;
  const Visited visited(service);
  const MachineKeys keys = new_keys();
  Desk desk;
  Membership membership = without_tls(visited.address, keys);
  MeshClient client(membership, NodeIdentity{}, signer(keys), {pb::ROLE_WORKER}, desk);
  client.start();
  service.opened.get_future().wait();
  client.send(word(to("", pb::ROLE_SERVER), "work"));
  service.go_on.set_value();
  service.read.get_future().wait();
  EXPECT_TRUE(service.first.has_hello()) << service.first.ShortDebugString();
}

}  // namespace
}  // namespace muster::io
