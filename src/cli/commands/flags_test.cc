// What a flag takes, and how an address is written.
#include <gtest/gtest.h>
#include <sodium.h>

#include <cstdlib>
#include <ctime>
#include <filesystem>

#include "base/file.h"
#include "base/json.h"
#include "base/source_path_for_test.h"
#include "cli/commands/command.h"
#include "cli/flags/flag_checks.h"
#include "cli/flags/lending_hours.h"
#include "cli/flags/server_address.h"
#include "cli/output/terminal.h"
#include "identity/authority.h"

namespace muster::cli {
namespace {

TEST(Flags, HoursCoverTheirDaysAndPassMidnight) {
  struct {
    const char* schedule;
    int weekday, hour, minute;  // Sunday is 0.
    bool is_lent;
  } const cases[] = {
      {"18:00-08:00", 3, 17, 59, false}, {"18:00-08:00", 3, 18, 0, true},
      {"18:00-08:00", 0, 7, 59, true},   {"18:00-08:00", 0, 8, 0, false},
      {"9:30-24", 6, 23, 59, true},      {"Mon-Fri 18-8", 1, 7, 0, false},
      {"Mon-Fri 18-8", 6, 7, 0, true},   {"Mon-Fri 18-8, saturday-SUN", 0, 12, 0, true},
      {"Sat-Sun", 1, 0, 0, false},
  };
  for (const auto& one : cases) {
    std::tm time{};
    time.tm_wday = one.weekday;
    time.tm_hour = one.hour;
    time.tm_min = one.minute;
    EXPECT_EQ(LendingHours::parse(one.schedule).value().contains(time), one.is_lent)
        << one.schedule << " on day " << one.weekday << " at " << one.hour;
  }
}

// The Join page is tested on the same cases.
TEST(Flags, HoursAreTakenOrRefused) {
  const Json cases =
      Json::parse(read_file(source_path("tests/data/lending_hours.json"), 1 << 16).value());
  for (const Json& good : cases.at("valid"))
    EXPECT_TRUE(LendingHours::parse(good.get<std::string>())) << good;
  for (const Json& bad : cases.at("invalid"))
    EXPECT_FALSE(LendingHours::parse(bad.get<std::string>())) << bad;
  EXPECT_FALSE(LendingHours::parse(""));
}

TEST(Flags, ANumberIsANumber) {
  auto check = number_between(0.1, 86400);
  for (std::string good : {"0.1", "30", "86400", "1e3"}) EXPECT_EQ(check(good), "") << good;
  for (std::string bad : {"nan", "-nan", "inf", "-1", "0", "1e99", "", "x", "30s", "0x"}) {
    EXPECT_EQ(check(bad), "must be a number, 0.1 to 86400") << bad;
  }
}

TEST(Flags, ALineIsCutBetweenCharacters) {
  EXPECT_EQ(cut_to_columns("Z\u00FCrich", 3), "Z\u00FCr");
  EXPECT_EQ(cut_to_columns("Z\u00FCrich", 6), "Z\u00FCrich");
  EXPECT_EQ(cut_to_columns("\u6771\u4EAC", 3), "\u6771");
  EXPECT_EQ(cut_to_columns("ab", 0), "");
}

TEST(Flags, ALineOfTextIsOneLine) {
  auto check = line_of_text(8);
  for (std::string good : {"", "lab-3", "Zürich", "12345678"}) EXPECT_EQ(check(good), "") << good;
  for (std::string bad : {"a\nb", "\x1b[2J", "a\xFF", "123456789", "\u202Egpj"}) {
    EXPECT_NE(check(bad), "") << bad;
  }
}

TEST(Flags, AProxyIsAUrlOrNone) {
  auto check = proxy_or_none();
  for (std::string good : {"none", "http://there:3128", "http://ada:secret@there:1"}) {
    EXPECT_EQ(check(good), "") << good;
  }
  for (std::string bad : {"", "None", "there", "http://ada:secret@there", "https://there:1"}) {
    EXPECT_EQ(check(bad), "must be http://[USER:PASSWORD@]HOST:PORT or none") << bad;
  }
}

TEST(Flags, AProxyIsForAServerElsewhere) {
  ::setenv("https_proxy", "http://there:1", 1);
  const auto proxy_for = [](const char* ip, const char* flag) {
    const auto access = ServerAddress{.ip = ip, .proxy = flag}.access();
    return access && access->proxy ? access->proxy->shown() : "";
  };
  EXPECT_EQ(proxy_for("pool", ""), "the proxy at there:1 (https_proxy)");
  EXPECT_EQ(proxy_for("pool", "http://x:2"), "the proxy at x:2 (--proxy)");
  EXPECT_EQ(proxy_for("pool", "none"), "");
  EXPECT_EQ(proxy_for("localhost", "http://x:2"), "");
  EXPECT_EQ(proxy_for("", ""), "");
  ::setenv("https_proxy", "socks5://ada:secret@there:1", 1);
  const auto access = ServerAddress{.ip = "pool"}.access();
  EXPECT_EQ(access.error().code, Code::kInvalidArgument);
  EXPECT_EQ(access.error().message.find("secret"), std::string::npos);
  ::unsetenv("https_proxy");
}

TEST(Flags, ATokenIsReadWithWhatAnEditorLeavesAroundIt) {
  const identity::Token token = identity::Token::make(sha256("a pool"));
  ::setenv("MUSTER_TOKEN", (" \t" + token.word() + "\r\n").c_str(), 1);
  const auto access = ServerAddress{.ip = "pool"}.access();
  ::unsetenv("MUSTER_TOKEN");
  ASSERT_TRUE(access) << access.error().message;
  EXPECT_EQ(access->token->id, token.id);
}

TEST(Flags, ThePortThatSomebodyLoggedInAtIsThatOfHisServerAlone) {
  std::string folder = testing::TempDir() + "flags-XXXXXX";
  ::setenv("XDG_CONFIG_HOME", ::mkdtemp(folder.data()), 1);
  const auto now = static_cast<int64_t>(std::time(nullptr));
  const auto authority = identity::Authority::make(now);
  std::string public_key(32, '\0'), secret_key(64, '\0');
  crypto_sign_keypair(reinterpret_cast<unsigned char*>(public_key.data()),
                      reinterpret_cast<unsigned char*>(secret_key.data()));
  const auto certificate =
      authority->issue(public_key, wire::make_holder(pb::POOL_ROLE_RESEARCHER, "ada"), now, 3600);
  ASSERT_TRUE(identity::write_login(
      identity::login_file(), {"pool:443", secret_key, *certificate, authority->certificate()}));
  const auto address_of = [](const char* ip) {
    return ServerAddress{.ip = ip}.access_of_person().value_or(identity::Access{}).address;
  };
  EXPECT_EQ(address_of(""), "pool:443");
  EXPECT_EQ(address_of("pool"), "pool:443");
  EXPECT_EQ(address_of("there"), "there:30000");
  ::unsetenv("XDG_CONFIG_HOME");
  std::filesystem::remove_all(folder);
}

// The website's containers have it, and the server's.
TEST(Flags, AVariableIsReadByItsCommandAlone) {
  ::setenv("MUSTER_ADDRESS", "https://there", 1);
  const auto parse = [](const std::string& words) {
    CLI::App app;
    Commands commands;
    add_token_commands(app, commands);
    app.parse(words);
  };
  EXPECT_NO_THROW(parse("token ls"));
  EXPECT_THROW(parse("token create"), CLI::ValidationError);
  EXPECT_NO_THROW(parse("token create --address there"));
  ::unsetenv("MUSTER_ADDRESS");
}

struct Address {
  const char *variable, *ip;
  int port;
  const char* text;
};

TEST(Flags, AnAddressOfSixthVersionStandsInBrackets) {
  const Address cases[] = {
      {"", "", 0, "127.0.0.1:30000"},   {"", "::1", 0, "[::1]:30000"},
      {"", "[::1]", 7, "[::1]:7"},      {"", "fe80::1%eth0", 7, "[fe80::1%eth0]:7"},
      {"there", "", 0, "there:30000"},  {"there:7", "", 0, "there:7"},
      {"there:7", "here", 0, "here:7"}, {"there:7", "", 8, "there:8"},
      {"::1", "", 0, "[::1]:30000"},    {"[::1]", "", 0, "[::1]:30000"},
      {"[::1]:7", "", 0, "[::1]:7"},    {"there:7", "here:9", 0, "here:9"},
  };
  for (const Address& c : cases) {
    ::setenv("MUSTER_SERVER", c.variable, 1);
    const ServerAddress address{.ip = c.ip, .port = c.port};
    EXPECT_EQ(address.access().value_or(identity::Access{.address = "none"}).address, c.text)
        << c.variable << " " << c.ip;
  }
  ::setenv("MUSTER_SERVER", "http://there", 1);
  EXPECT_TRUE(
      ServerAddress().access().error().message.starts_with("MUSTER_SERVER: 'http://there'"));
  ::unsetenv("MUSTER_SERVER");
}

}  // namespace
}  // namespace muster::cli
