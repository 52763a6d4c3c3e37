#include "web/accounts/transport.h"

#include <gtest/gtest.h>

#include <string>

#include "web/accounts/request_keys.h"

namespace muster::web {
namespace {

Request request_from(const std::string& peer, const std::string& host = "pool.example:30001") {
  return {.method = "GET",
          .target = parse_target("/jobs?q=a%20b").value(),
          .fields = {{"host", host}},
          .body = "",
          .peer = peer,
          .id = ""};
}

TEST(WebsiteTransport, OnlyPlainHttpBetweenMachinesIsOpen) {
  const AccessPolicy usual, allowing{.plain_http = PlainHttp::kAll};
  Request far = request_from("192.0.2.7");
  EXPECT_EQ(transport_of(far, usual, {}), Transport::kOpenNetwork);
  EXPECT_EQ(transport_of(far, allowing, {}), Transport::kPlain);
  EXPECT_EQ(transport_of(request_from("::1"), usual, {}), Transport::kPlain);
  EXPECT_EQ(transport_of(request_from("172.17.0.1", "localhost:30001"), usual, {}),
            Transport::kPlain);
  far.fields.emplace("x-forwarded-proto", "https");
  EXPECT_EQ(transport_of(far, usual, {}), Transport::kOpenNetwork) << "it is no trusted proxy";
  EXPECT_EQ(transport_of(far, usual, {"192.0.2.0/24"}), Transport::kTrustedTls);
  far.is_over_tls = true;
  EXPECT_EQ(transport_of(far, usual, {}), Transport::kOwnCertificate);
}

TEST(WebsiteTransport, SecretsAreRefusedAndPublicPagesAreServed) {
  const Request page = request_from("192.0.2.7");
  EXPECT_FALSE(send_to_tls(page, {}));
  Request post = page, with_token = page, with_key = page;
  post.method = "POST";
  with_token.fields.emplace("authorization", "Bearer muster_x");
  with_key.fields.emplace(kLinkKeysField, "00");
  for (const Request& secret : {post, with_token, with_key}) {
    const Answer answer = send_to_tls(secret, {}).value_or(Reply());
    EXPECT_FALSE(answer);
  }
}

TEST(WebsiteTransport, WithTheOperatorsCertificateEveryPageMoves) {
  const Reply moved = send_to_tls(request_from("192.0.2.7"), {.plain_http = PlainHttp::kNothing})
                          .value_or(Reply())
                          .value();
  ASSERT_EQ(moved.status, 307);
  EXPECT_EQ(moved.fields.at(0).second, "https://pool.example:30001/jobs?q=a%20b");
}

}  // namespace
}  // namespace muster::web
