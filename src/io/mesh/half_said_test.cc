// What a connection has brought is held against what was heard of it.
#include "io/mesh/half_said.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <netinet/in.h>
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <cstring>
#include <string>

#include "base/file.h"

namespace muster::io {
namespace {

using testing::ElementsAre;
using testing::IsEmpty;

constexpr uint64_t kNoLimit = uint64_t{1} << 40;

// A connection on loopback, and who reads there what is said.
class Caller {
 public:
  explicit Caller(int family = AF_INET) : near_(::socket(family, SOCK_STREAM, 0)) {
    const Descriptor listener(::socket(family, SOCK_STREAM, 0));
    sockaddr_storage address{};
    if (family == AF_INET) {
      const sockaddr_in v4{
          .sin_family = AF_INET, .sin_port = 0, .sin_addr = {htonl(INADDR_LOOPBACK)}};
      std::memcpy(&address, &v4, sizeof v4);
    } else {
      const sockaddr_in6 v6{.sin6_family = AF_INET6, .sin6_addr = IN6ADDR_LOOPBACK_INIT};
      std::memcpy(&address, &v6, sizeof v6);
    }
    auto* at = reinterpret_cast<sockaddr*>(&address);
    socklen_t bytes = family == AF_INET ? sizeof(sockaddr_in) : sizeof(sockaddr_in6);
    is_there = ::bind(listener.fd, at, bytes) == 0 && ::listen(listener.fd, 1) == 0 &&
               ::getsockname(listener.fd, at, &bytes) == 0 && ::connect(near_.fd, at, bytes) == 0;
    if (!is_there) return;
    far_ = ::accept(listener.fd, nullptr, nullptr);
    ::getsockname(near_.fd, at, &bytes);
    port = std::to_string(ntohs(reinterpret_cast<const sockaddr_in&>(address).sin_port));
  }
  ~Caller() {
    if (far_ >= 0) ::close(far_);
  }
  Caller(const Caller&) = delete;
  Caller& operator=(const Caller&) = delete;

  void say(size_t bytes) const {
    for (size_t left = bytes; left > 0;) {
      const std::string part(std::min<size_t>(left, 10'000), 'x');
      std::string heard(part.size(), '\0');
      ASSERT_EQ(::send(near_.fd, part.data(), part.size(), 0), static_cast<ssize_t>(part.size()));
      ASSERT_EQ(::recv(far_, heard.data(), heard.size(), MSG_WAITALL),
                static_cast<ssize_t>(heard.size()));
      left -= part.size();
    }
  }
  // Blocks until it is closed, or something is said.
  [[nodiscard]] bool is_closed(int how = 0) const {
    char byte = 0;
    return ::recv(near_.fd, &byte, 1, how) == 0;
  }
  [[nodiscard]] int far() const { return far_; }
  [[nodiscard]] std::string name() const { return "ipv4:127.0.0.1:" + port; }

  bool is_there = false;
  std::string port;

 private:
  const Descriptor near_;
  int far_ = -1;
};

TEST(HalfSaid, WhoBringsMoreThanIsHeardIsClosed) {
  HalfSaid half_said({.of_one = 100'000, .in_all = kNoLimit});
  const Caller caller;
  half_said.add(caller.far());
  caller.say(90'000);
  EXPECT_THAT(half_said.look(), IsEmpty());
  EXPECT_FALSE(caller.is_closed(MSG_DONTWAIT));
  caller.say(20'000);
  EXPECT_THAT(half_said.look(), ElementsAre(caller.name()));
  EXPECT_TRUE(caller.is_closed());
  EXPECT_THAT(half_said.look(), IsEmpty()) << "it is told once";
}

TEST(HalfSaid, WhatWasHeardIsForgottenAndNothingIsSavedUp) {
  HalfSaid half_said({.of_one = 100'000, .in_all = kNoLimit});
  const Caller caller;
  half_said.add(caller.far());
  for (int i = 0; i < 10; ++i) {
    caller.say(90'000);
    half_said.find(caller.name())->heard(90'000);
    EXPECT_THAT(half_said.look(), IsEmpty());
  }
  for (int i = 0; i < 1000; ++i) half_said.find(caller.name())->heard(1);
  EXPECT_THAT(half_said.look(), IsEmpty());
  caller.say(110'000);
  EXPECT_THAT(half_said.look(), ElementsAre(caller.name()));
}

TEST(HalfSaid, WhoIsSentManySmallMessagesAcknowledgesThem) {
  HalfSaid half_said({.of_one = 10'000, .in_all = kNoLimit});
  const Caller caller;
  half_said.add(caller.far());
  for (int i = 0; i < 1000; ++i) half_said.find(caller.name())->sent();
  caller.say(48'000);
  EXPECT_THAT(half_said.look(), IsEmpty());
}

TEST(HalfSaid, OfAllTogetherWhoHoldsTheMostIsClosed) {
  HalfSaid half_said({.of_one = kNoLimit, .in_all = 150'000});
  const Caller callers[3];
  for (const Caller& caller : callers) half_said.add(caller.far());
  callers[0].say(60'000);
  callers[1].say(80'000);
  EXPECT_THAT(half_said.look(), IsEmpty());
  callers[2].say(20'000);
  EXPECT_THAT(half_said.look(), ElementsAre(callers[1].name()));
  EXPECT_FALSE(callers[0].is_closed(MSG_DONTWAIT));
}

TEST(HalfSaid, AnAdmittedNodeHasItsOwnLimitAndShieldsNobody) {
  HalfSaid half_said({.of_one = 50'000, .in_all = kNoLimit, .of_node = 200'000});
  const Caller node, stranger;
  half_said.add(node.far());
  half_said.add(stranger.far());
  half_said.find(node.name())->admit();
  node.say(190'000);
  stranger.say(60'000);
  EXPECT_THAT(half_said.look(), ElementsAre(stranger.name()));
  node.say(20'000);
  EXPECT_THAT(half_said.look(), ElementsAre(node.name()));
}

TEST(HalfSaid, AnAdmittedNodeCountsTowardsTheTotal) {
  HalfSaid half_said({.of_one = 50'000, .in_all = 100'000, .of_node = kNoLimit});
  const Caller node;
  half_said.add(node.far());
  half_said.find(node.name())->admit();
  node.say(110'000);
  EXPECT_THAT(half_said.look(), ElementsAre(node.name()));
}

TEST(HalfSaid, APeerOfIPv6HasTheNameThatGrpcGivesHim) {
  HalfSaid half_said({.of_one = 100'000, .in_all = kNoLimit});
  const Caller caller(AF_INET6);
  if (!caller.is_there) GTEST_SKIP() << "no IPv6 here";
  half_said.add(caller.far());
  caller.say(110'000);
  EXPECT_THAT(half_said.look(), ElementsAre("ipv6:%5B::1%5D:" + caller.port));
}

}  // namespace
}  // namespace muster::io
