// What stands between a person and his pool's door: proxies, and disks that take no login.
#include "client/logging_in.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <sodium.h>
#include <unistd.h>

#include <atomic>
#include <csignal>
#include <cstdlib>
#include <ctime>
#include <filesystem>
#include <functional>
#include <vector>

#include "client/pool_client.h"
#include "dial/listener_for_test.h"
#include "identity/application.h"
#include "identity/authority.h"
#include "identity/certificate.h"
#include "identity/channels/door_visit.h"
#include "identity/token.h"

namespace muster::client {
namespace {

constexpr int64_t kHour = 3600, kDay = 24 * kHour;

class LoggingInTest : public testing::Test {
 protected:
  LoggingInTest() : public_key(32, '\0'), secret_key(64, '\0') {
    std::signal(SIGPIPE, SIG_IGN);  // As the server does: a caller may be gone.
    crypto_sign_keypair(reinterpret_cast<unsigned char*>(public_key.data()),
                        reinterpret_cast<unsigned char*>(secret_key.data()));
  }
  // Of this key, from so many seconds ago on.
  [[nodiscard]] std::string certificate(int64_t seconds_ago) const {
    return *authority.issue(public_key, wire::make_holder(pb::POOL_ROLE_RESEARCHER, "ada"),
                            now - seconds_ago, kHour);
  }
  // The pool's door, for one caller. `ahead`: how far its clock is, in seconds.
  void open_to(int socket, int64_t ahead = 0) const {
    open_to(socket, ahead, [this](const std::string&) { return certificate(0); });
  }
  // `certify`: the certificate for this request; empty: he hears nothing.
  void open_to(int socket, int64_t ahead,
               const std::function<std::string(const std::string& asked)>& certify) const {
    const auto context = identity::tls::door_context(*authority.issue_server(now + ahead, kHour),
                                                     authority.certificate());
    identity::DoorVisit visit(Descriptor(::dup(socket)), context->get());
    while (visit.need() != identity::tls::Need::kEnd) {
      const auto asked = visit.go_on();
      if (!asked) continue;
      pb::JoinAnswer answer;
      answer.set_certificate(certify(*asked));
      if (answer.certificate().empty()) return;
      visit.answer(answer.SerializeAsString());
    }
  }

  const int64_t now = static_cast<int64_t>(std::time(nullptr));
  const identity::Authority authority = *identity::Authority::make(now);
  std::string public_key, secret_key;
  std::atomic<bool> given_up = false;
};

TEST_F(LoggingInTest, AProxyThatRefusesAPasswordHearsItOnce) {
  std::atomic<int> asked = 0;
  dial::Listener proxy([&](int socket) {
    ++asked;
    dial::Listener::read_to(socket, "\r\n\r\n");
    dial::Listener::say(socket, "HTTP/1.1 407 x\r\nProxy-Authenticate: Basic realm=\"x\"\r\n\r\n");
  });
  const auto token = identity::Token::make(*identity::fingerprint(authority.certificate()));
  PoolClient pool({.address = "pool.example:30000",
                   .token = token,
                   .proxy = dial::Proxy{{"127.0.0.1", proxy.port}, "ada:wrong", "https_proxy"}});
  for (int i = 0; i < 3; ++i) {
    const auto status = pool.status();
    ASSERT_FALSE(status);
    EXPECT_EQ(status.error().code, Code::kPermission);
    EXPECT_THAT(status.error().message, testing::HasSubstr("407"));
  }
  EXPECT_TRUE(pool.is_refused_by_proxy());
  EXPECT_EQ(asked, 1);
}

// The server has written by then that the token is spent, and by which key.
TEST_F(LoggingInTest, WhoseAnswerWasLostLogsInAgainByTheSameKey) {
  std::string folder = testing::TempDir() + "login-XXXXXX";
  setenv("XDG_CONFIG_HOME", mkdtemp(folder.data()), 1);
  std::vector<std::string> keys;
  const auto certify = [&](const std::string& asked) -> std::string {
    pb::JoinRequest request;
    EXPECT_TRUE(request.ParseFromString(asked));
    keys.push_back(identity::examine(request, authority.certificate())->public_key);
    if (keys.size() == 1) return "";
    return *authority.issue(keys.back(), wire::make_holder(pb::POOL_ROLE_RESEARCHER, "ada"), now,
                            kHour);
  };
  {
    dial::Listener server([&](int socket) { open_to(socket, 0, certify); });
    const identity::Access access{
        .address = "127.0.0.1:" + std::to_string(server.port),
        .token = identity::Token::make(*identity::fingerprint(authority.certificate()))};
    EXPECT_FALSE(log_in_for_good(access, given_up));
    const auto login = log_in_for_good(access, given_up);
    EXPECT_TRUE(login) << login.error().message;
  }
  ASSERT_EQ(keys.size(), 2u);
  EXPECT_EQ(keys[0], keys[1]);
  const auto kept = identity::read_login(identity::login_file());
  EXPECT_TRUE(kept && *kept);
  std::filesystem::remove_all(folder);
}

TEST_F(LoggingInTest, ARenewedLoginIsGoodWhereItCannotBeKept) {
  dial::Listener server([&](int socket) { open_to(socket); });
  const identity::Login due{"127.0.0.1:" + std::to_string(server.port), secret_key,
                            certificate(kHour - 60), authority.certificate()};
  setenv("XDG_CONFIG_HOME", "/dev/null", 1);  // No folder, even for root.
  dial::Dialer dialer({due.server, {}});
  std::string news;
  const auto next = renewed_and_kept(due, dialer, given_up, [&](const auto& what) { news = what; });
  ASSERT_TRUE(next) << next.error().message;
  EXPECT_NE(next->certificate, due.certificate);
  EXPECT_THAT(news, testing::HasSubstr("cannot be saved (/dev/null/muster"));
}

// To gRPC a server whose certificate does not hold is one that is not there.
TEST_F(LoggingInTest, WhoHasLoggedInIsToldThatHisClockIsOff) {
  dial::Listener server([&](int socket) { open_to(socket, 10 * kDay); });
  const std::string address = "127.0.0.1:" + std::to_string(server.port);
  PoolClient pool(
      {.address = address,
       .login = identity::Login{address, secret_key, certificate(0), authority.certificate()}});
  auto status = pool.status();
  // The door has a second to show its certificate, which a busy machine may not give it.
  while (!status &&
         status.error().message.find("(it did not answer in time)") != std::string::npos) {
    status = pool.status();
  }
  ASSERT_FALSE(status);
  EXPECT_EQ(status.error().code, Code::kUnavailable);
  EXPECT_THAT(status.error().message, testing::HasSubstr("check this machine's clock"));
}

}  // namespace
}  // namespace muster::client
