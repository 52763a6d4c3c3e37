// A mail server's URL (io/smtp/smtp_url.h). In an accepted one, libcurl finds the same host and
// EHLO name and no credentials, and no part can end an SMTP command. A URL with a password is
// refused, and the message does not depend on the password.
#include "io/smtp/smtp_url.h"

#include <curl/curl.h>

#include <memory>

#include "base/check.h"
#include "base/printable.h"
#include "target.h"

namespace muster::fuzz::smtp_url_target {
namespace {

// Only libcurl's URL parser runs; nothing is resolved or contacted.
void check_against_curl(const io::SmtpUrl& url) {
  const std::unique_ptr<CURLU, void (*)(CURLU*)> parsed(curl_url(), curl_url_cleanup);
  const std::string text = url.server + "/" + url.hello_name;
  const bool is_ipv6 = url.host.find(':') != std::string::npos;
  if (curl_url_set(parsed.get(), CURLUPART_URL, text.c_str(), 0) != CURLUE_OK) {
    MUSTER_CHECK(url.host.find('%') != std::string::npos);  // It limits the length of a zone.
    return;
  }
  const auto part = [&](CURLUPart which) {
    char* value = nullptr;
    curl_url_get(parsed.get(), which, &value, 0);
    std::string copy = value == nullptr ? "" : value;
    curl_free(value);
    return copy;
  };
  MUSTER_CHECK(part(CURLUPART_USER).empty() && part(CURLUPART_PATH) == "/" + url.hello_name);
  // libcurl rewrites numeric addresses, including the hexadecimal form of IPv4.
  const std::string host = part(CURLUPART_HOST);
  MUSTER_CHECK(host.starts_with('[') == is_ipv6);
  MUSTER_CHECK(is_ipv6 || host == url.host || host.find_first_not_of("0123456789.") == host.npos);
}

}  // namespace

void run(std::string_view input) {
  static const std::string refusal = io::parse_smtp_url("smtp://user:@host").error().message;
  const auto with_password = io::parse_smtp_url("smtp://user:" + std::string(input) + "@host");
  MUSTER_CHECK(!with_password && with_password.error().message == refusal);

  const auto url = io::parse_smtp_url(input);
  if (!url) {
    MUSTER_CHECK(url.error().code == Code::kInvalidArgument);
    return;
  }
  for (const std::string& part : {url->server, url->user, url->hello_name}) {
    MUSTER_CHECK(printable(part, input.size() + 2) == part);
  }
  const auto again = io::parse_smtp_url(url->server + "/" + url->hello_name);
  MUSTER_CHECK(again && again->user.empty() && again->server == url->server);
  MUSTER_CHECK(again->host == url->host && again->hello_name == url->hello_name);
  check_against_curl(*url);
}

std::vector<std::string> seeds() {
  return {"smtp://mail.example.org:587", "smtps://user%40example.org@mail.example.org/pool.example",
          "smtp://[::1]:25/", "smtp://127.0.0.1", "smtp://::1"};
}

std::vector<std::string> words() {
  return {"smtp://", "smtps://", "@", "::", "%0d%0a", "%00",   "%lo",
          "[",       "]",        "/", "?",  "#",      ":65535"};
}

const Registration kRegistration("smtp_url", {run, seeds, words});

}  // namespace muster::fuzz::smtp_url_target
