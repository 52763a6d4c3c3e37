#include "cli/ssh/ssh_pipes.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace muster::cli {
namespace {

TEST(SshPipes, OnlyHostsAreAccepted) {
  for (const char* host : {"gpu-1", "me@gpu1.lab.org", "10.0.0.2:2222", "fe80::1", "me@[::1]:22",
                           "ssh://me@gpu1:22", "first.last@corp@gate"})
    EXPECT_TRUE(check_ssh_host(host)) << host;
  for (const char* host : {"", "-v", "me@-v", "ssh://-v", "[-v]:1", "a b", "a;b", "`id`", "$HOME",
                           "a\nb", "a%h", "a'b", "a|b"})
    EXPECT_FALSE(check_ssh_host(host)) << host;
}

TEST(SshPipes, TheHostFollowsAllOptionsAndItsKeyIsChecked) {
  const SshPipes pipes({"gpu1", "me@gpu2:2222", "fe80::1"}, {"127.0.0.1", 7}, std::nullopt);
  const char* destinations[] = {"gpu1", "ssh://me@gpu2:2222", "fe80::1"};
  for (size_t slot = 0; slot < 3; ++slot) {
    const std::vector<std::string> words = pipes.command(slot);
    EXPECT_THAT(std::vector(words.end() - 3, words.end()),
                testing::ElementsAre("--", destinations[slot], "exec sh"));
    EXPECT_THAT(words, testing::Each(testing::Not(testing::ContainsRegex("HostKey|KnownHosts"))));
  }
}

TEST(SshPipes, OnlyTheForwardToTheServerCounts) {
  const SshPipes pipes({"gpu1"}, {"127.0.0.1", 7}, std::nullopt);
  const auto text_of = [&](const char* line) {
    return pipes.read_own_line(0, line).value_or(NodeMessage()).text;
  };
  EXPECT_EQ(text_of("Allocated port 40 for remote forward to 127.0.0.1:7"), "127.0.0.1:40");
  EXPECT_EQ(text_of("Allocated port 41 for remote forward to 127.0.0.1:77"), "");
  EXPECT_EQ(text_of("Warning: remote port forwarding failed for listen port 8080"), "");
}

}  // namespace
}  // namespace muster::cli
