#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <openssl/ssl.h>

#include <memory>
#include <string>

#include "web/http/certificate_for_test.h"
#include "web/http/http_server.h"
#include "web/http/visitor_for_test.h"

namespace muster::web {
namespace {

using testing::EndsWith;
using testing::IsEmpty;

class HttpsTest : public testing::Test {
 protected:
  HttpsTest() {
    auto tls = TlsFiles::open(files_.certificate(), files_.key(), [](const std::string&) {});
    EXPECT_TRUE(tls) << tls.error().message;
    auto opened = HttpServer::open(
        {.address = {"127.0.0.1", 0}, .tls = *std::move(tls)},
        {.answer =
             [](const Request& request) {
               std::string said = request.is_over_tls ? "over TLS" : "in plain text";
               if (!request.target.segments.empty())
                 said.insert(0, std::stoul(request.target.segments[0]), 'x');
               return Reply{.type = "text/plain", .body = std::make_shared<std::string>(said)};
             },
         .refuse = [](int status, const std::string&,
                      const std::string&) { return Reply{.status = status}; },
         .on_fault = [](const std::string&) {}});
    server_ = std::move(*opened);
  }

  CertificateForTest files_;
  std::unique_ptr<HttpServer> server_;
};

// What is heard of a server over TLS, which is believed without a look at its certificate.
std::string ask_over_tls(const Visitor& visitor, int version, const std::string& request) {
  const std::unique_ptr<SSL_CTX, decltype(&SSL_CTX_free)> context(SSL_CTX_new(TLS_client_method()),
                                                                  SSL_CTX_free);
  SSL_CTX_set_max_proto_version(context.get(), version);
  SSL_CTX_set_security_level(context.get(), 0);
  const std::unique_ptr<SSL, decltype(&SSL_free)> line(SSL_new(context.get()), SSL_free);
  SSL_set_fd(line.get(), visitor.fd());
  if (SSL_connect(line.get()) != 1) return "";
  EXPECT_GT(SSL_write(line.get(), request.data(), static_cast<int>(request.size())), 0);
  std::string heard;
  char bytes[4096];
  for (int count = 1; count > 0;) {
    count = SSL_read(line.get(), bytes, sizeof bytes);
    if (count > 0) heard.append(bytes, static_cast<size_t>(count));
  }
  return heard;
}

TEST_F(HttpsTest, AnswersOverTls) {
  for (const int version : {TLS1_2_VERSION, TLS1_3_VERSION}) {
    const Visitor visitor(server_->port());
    EXPECT_THAT(ask_over_tls(visitor, version, "GET / HTTP/1.1\r\nConnection: close\r\n\r\n"),
                EndsWith("\r\n\r\nover TLS"));
  }
}

TEST_F(HttpsTest, ABodyOfSeveralRecordsArrivesWhole) {
  for (const size_t bytes : {size_t{16'000}, size_t{17'000}, size_t{3'000'000}}) {
    const Visitor visitor(server_->port());
    const std::string request =
        "GET /" + std::to_string(bytes) + " HTTP/1.1\r\nConnection: close\r\n\r\n";
    EXPECT_TRUE(ask_over_tls(visitor, TLS1_3_VERSION, request)
                    .ends_with("\r\n\r\n" + std::string(bytes, 'x') + "over TLS"))
        << bytes;
  }
}

TEST_F(HttpsTest, DoesNotSpeakWhatIsBroken) {
  const Visitor visitor(server_->port());
  EXPECT_THAT(ask_over_tls(visitor, TLS1_1_VERSION, "GET / HTTP/1.1\r\n\r\n"), IsEmpty());
}

TEST_F(HttpsTest, ServesPlainHttpOnTheSamePort) {
  const Visitor visitor(server_->port());
  visitor.say("GET / HTTP/1.1\r\nConnection: close\r\n\r\n");
  EXPECT_THAT(visitor.hear(), EndsWith("in plain text"));
}

}  // namespace
}  // namespace muster::web
