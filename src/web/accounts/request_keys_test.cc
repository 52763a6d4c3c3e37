#include "web/accounts/request_keys.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "wire/records/link_key.h"

namespace muster::web {
namespace {

using testing::ElementsAre;
using testing::Pair;

tl::expected<Request, Problem> admit_to_view(const std::string& target, const std::string& host) {
  Request request{.method = "GET", .target = parse_target(target).value()};
  if (!host.empty()) request.fields["host"] = host;
  return admit(std::move(request), {.view_key = "secret"});
}

TEST(RequestKeys, ViewNeedsItsKeyFirst) {
  for (const char* target : {"/", "/jobs", "/secre", "/secrets", "/SECRET", "//secret",
                             "/jobs/secret", "/?key=secret", "/secret%2Fjobs"}) {
    EXPECT_FALSE(admit_to_view(target, "localhost")) << target;
  }
  EXPECT_THAT(admit_to_view("/secret/jobs/a", "localhost").value().target.segments,
              ElementsAre("jobs", "a"));
  EXPECT_TRUE(admit_to_view("/secret/", "localhost").value().target.segments.empty());
}

TEST(RequestKeys, ViewAcceptsOnlyLoopbackHostsOnAnyPort) {
  for (const char* host : {"localhost", "localhost:8", "127.0.0.1:65535", "[::1]:9000"}) {
    EXPECT_TRUE(admit_to_view("/secret", host)) << host;
  }
  for (const char* host : {"", "example.org", "localhost.example.org", "127.0.0.1.example.org:80",
                           "localhost@example.org", "localhost, example.org", "0.0.0.0"}) {
    EXPECT_FALSE(admit_to_view("/secret", host)) << host;
  }
}

TEST(RequestKeys, LinkKeysMoveFromTheQueryToTheHeader) {
  const Request request =
      admit({.method = "GET", .target = parse_target("/a?link_keys=1,2&q=x").value()}, {}).value();
  EXPECT_EQ(request.field(kLinkKeysField), "1,2");
  EXPECT_THAT(request.target.query, ElementsAre(Pair("q", "x")));
}

TEST(RequestKeys, LinkKeyOpensOneJobOfOnePool) {
  const std::string key = wire::link_key("pool", "job");
  EXPECT_TRUE(wire::has_link_key("other,," + key, "pool", "job"));
  EXPECT_FALSE(wire::has_link_key(key, "pool", "another job"));
  EXPECT_FALSE(wire::has_link_key(key, "another pool", "job"));
  EXPECT_FALSE(wire::has_link_key(key.substr(1), "pool", "job"));
  EXPECT_FALSE(wire::has_link_key(",", "", "job")) << "an older server stores no secret";
}

}  // namespace
}  // namespace muster::web
