#include "io/smtp/smtp_url.h"

#include <algorithm>

#include "base/address.h"
#include "base/http/url.h"
#include "base/printable.h"

namespace muster::io {
namespace {

bool is_domain_name(const std::string& text) {
  const auto address = parse_address(text);
  return address && address->host == text && text.find(':') == std::string::npos &&
         text.find_first_not_of("0123456789.") != std::string::npos;
}

}  // namespace

Result<SmtpUrl> parse_smtp_url(std::string_view url) {
  const auto invalid = [](const std::string& why) { return fail(Code::kInvalidArgument, why); };
  if (!url.starts_with("smtp://") && !url.starts_with("smtps://")) {
    return invalid("the URL must begin with smtp:// or smtps://");
  }
  const std::string scheme(url.substr(0, url.find("://") + 3));
  url.remove_prefix(scheme.size());
  SmtpUrl parsed;
  if (const size_t at = url.rfind('@'); at != std::string_view::npos) {
    if (url.find(':') < at) {
      return invalid(
          "the URL must not contain a password, because other users of this machine can see it; "
          "use MUSTER_SMTP_PASSWORD or --smtp_password_file");
    }
    parsed.user = percent_decoded(url.substr(0, at));
    if (printable(parsed.user, url.size()) != parsed.user) {
      return invalid("the user name must not contain control characters");
    }
    url.remove_prefix(at + 1);
  }
  const std::string_view authority = url.substr(0, url.find('/'));
  const auto address = parse_address(authority);
  if (!address)
    return invalid("expected " + scheme + "[USER@]HOST[:PORT], with a port from 1 to 65535");
  parsed.host = address->host;
  parsed.server = scheme + address->text();  // libcurl needs brackets around an IPv6 address.
  parsed.hello_name = url.substr(std::min(url.size(), authority.size() + 1));
  if (!parsed.hello_name.empty() && !is_domain_name(parsed.hello_name)) {
    return invalid("the URL's path must be this machine's host name, as in /pool.example.org");
  }
  return parsed;
}

std::string default_hello_name(const std::string& website_host, const std::string& sender) {
  const bool is_qualified =
      is_domain_name(website_host) && website_host.find('.') != std::string::npos;
  return is_qualified ? website_host : sender.substr(sender.rfind('@') + 1);
}

}  // namespace muster::io
