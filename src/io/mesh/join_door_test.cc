// Where machines and people get their certificates, over real sockets.
#include "io/mesh/join_door.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <netinet/in.h>
#include <sys/socket.h>

#include <array>
#include <atomic>
#include <cerrno>
#include <ctime>
#include <future>

#include "base/file.h"
#include "dial/reserved_port.h"
#include "identity/application.h"
#include "identity/certificate.h"
#include "identity/channels/knock.h"
#include "identity/greeting_for_test.h"
#include "identity/token.h"
#include "io/mesh/desk_for_test.h"
#include "io/mesh/mesh_server.h"
#include "wire/envelope.h"
#include "wire/failure.h"
#include "wire/records/keys.h"

namespace muster::io {
namespace {

// A server with certificates; the test speaks as its role.
class DoorTest : public testing::Test {
 protected:
  void SetUp() override {
    mesh_.on_news = [this](const std::string& what) {
      std::lock_guard lock(desk_.mutex);
      news_ += what + "\n";
    };
    ASSERT_TRUE(mesh_.listen("127.0.0.1", port_, &authority_));
  }
  [[nodiscard]] pb::JoinRequest request(const MachineKeys& keys) const {
    auto request = *identity::make_join_request(keys.secret_key(), pb::POOL_ROLE_WORKER);
    request.set_token(token_.word());
    return request;
  }
  std::future<Result<identity::Pass>> knock(pb::JoinRequest request) {
    return std::async(std::launch::async, [this, asks = std::move(request)] {
      dial::Dialer dialer({address_, {}});
      return identity::knock(dialer, asks, pool_, given_up_);
    });
  }
  void answer(const pb::Envelope& call, pb::PoolRole role) {
    pb::Envelope reply;
    *reply.mutable_to() = call.from();
    *reply.mutable_join_reply()->mutable_holder() = wire::make_holder(role);
    mesh_.send(std::move(reply));
  }

  const dial::ReservedPort reserved_ = *dial::reserve_port();
  const int port_ = reserved_.number;
  const std::string address_ = "127.0.0.1:" + std::to_string(port_);
  const int64_t now_ = static_cast<int64_t>(std::time(nullptr));
  const identity::Authority authority_ = *identity::Authority::make(now_);
  const Digest pool_ = *identity::fingerprint(authority_.certificate());
  const identity::Token token_ = identity::Token::make(pool_);
  std::atomic<bool> given_up_ = false;
  Desk desk_;
  std::string news_;  // Under the desk's lock.
  MeshServer mesh_{desk_};
};

TEST_F(DoorTest, OneThatWaitsForItsAnswerIsNotHeldUpByTheNext) {
  const MachineKeys keys[] = {new_keys(), new_keys()};
  auto first = knock(request(keys[0]));
  const auto first_call = desk_.take();
  auto second = knock(request(keys[1]));
  const auto second_call = desk_.take();
  EXPECT_EQ(first_call.join().machine(), wire::machine_id(keys[0].public_key()));
  EXPECT_EQ(first_call.join().token_hash(), token_.hash().view());
  answer(second_call, pb::POOL_ROLE_WORKER);
  EXPECT_TRUE(second.get());
  answer(first_call, pb::POOL_ROLE_WORKER);
  const auto pass = first.get();
  ASSERT_TRUE(pass) << pass.error().message;
  EXPECT_EQ(pass->authority, authority_.certificate());
  EXPECT_EQ(identity::read_certificate(pass->certificate)->public_key, keys[0].public_key());
}

TEST_F(DoorTest, TheServersRoleSaysWhatSomebodyIsOrWhyNot) {
  const MachineKeys keys = new_keys();
  auto asks = request(keys);
  asks.set_role(pb::POOL_ROLE_UNSPECIFIED);
  auto welcome = knock(asks);
  answer(desk_.take(), pb::POOL_ROLE_RESEARCHER);
  EXPECT_EQ(identity::read_certificate(welcome.get()->certificate)->holder.role(),
            pb::POOL_ROLE_RESEARCHER);
  auto refused = knock(asks);
  pb::Envelope reply;
  *reply.mutable_to() = desk_.take().from();
  *reply.mutable_join_reply()->mutable_failure() =
      wire::to_failure({Code::kPermission, "it was revoked"});
  mesh_.send(std::move(reply));
  const auto error = refused.get().error();
  EXPECT_EQ(error.code, Code::kPermission);
  EXPECT_EQ(error.message, "it was revoked");
}

TEST_F(DoorTest, NothingIsSaidToTheServerOfAnotherPool) {
  const identity::Authority other = *identity::Authority::make(now_);
  dial::Dialer dialer({address_, {}});
  const auto pass = identity::knock(dialer, request(new_keys()),
                                    *identity::fingerprint(other.certificate()), given_up_);
  EXPECT_EQ(pass.error().code, Code::kPermission);
  EXPECT_TRUE(desk_.waiting.empty());
}

TEST_F(DoorTest, ARefusalLeavesAWordInTheLog) {
  EXPECT_FALSE(knock({}).get());
  std::lock_guard lock(desk_.mutex);
  EXPECT_THAT(news_,
              testing::StartsWith("1 recent certificate requests were refused, the last from "
                                  "127.0.0.1: not a valid signing request"));
}

sockaddr_in address_of(in_addr_t host, int port) {
  return {.sin_family = AF_INET,
          .sin_port = htons(static_cast<uint16_t>(port)),
          .sin_addr = {htonl(host)}};
}

// One that has greeted and says no more.
Descriptor greeted(int port, in_addr_t from = INADDR_LOOPBACK) {
  static const std::string greeting = identity::greeting_for_test(identity::kDoorName);
  Descriptor caller(socket(AF_INET, SOCK_STREAM, 0));
  const sockaddr_in own = address_of(from, 0), address = address_of(INADDR_LOOPBACK, port);
  EXPECT_EQ(bind(caller.fd, reinterpret_cast<const sockaddr*>(&own), sizeof own), 0);
  EXPECT_EQ(connect(caller.fd, reinterpret_cast<const sockaddr*>(&address), sizeof address), 0);
  EXPECT_EQ(send(caller.fd, greeting.data(), greeting.size(), 0),
            static_cast<ssize_t>(greeting.size()));
  return caller;
}

TEST_F(DoorTest, ManyWhoSayNothingKeepNobodyOut) {
  std::vector<Descriptor> silent;
  for (size_t i = 0; i < JoinDoor::kMost; ++i) silent.push_back(greeted(port_));
  const auto answer = knock({}).get();  // The door itself says what is wrong with it.
  EXPECT_THAT(answer.error().message, testing::HasSubstr("not a valid signing request"));
}

// Whether the other end has closed it, once what it said is read.
bool is_closed(const Descriptor& caller) {
  std::array<char, 4096> bytes;
  ssize_t count = 0;
  do {
    count = recv(caller.fd, bytes.data(), bytes.size(), MSG_DONTWAIT);
  } while (count > 0);
  return count == 0 || errno == ECONNRESET;
}

TEST_F(DoorTest, ManyOfOneAddressDoNotPushAnotherOut) {
  const Descriptor slow = greeted(port_, INADDR_LOOPBACK + 1);
  std::vector<Descriptor> many;
  for (size_t i = 0; i < JoinDoor::kMost; ++i) many.push_back(greeted(port_));
  EXPECT_FALSE(knock({}).get());  // Behind them all.
  EXPECT_FALSE(is_closed(slow));
}

}  // namespace
}  // namespace muster::io
