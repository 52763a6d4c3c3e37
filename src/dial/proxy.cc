#include "dial/proxy.h"

#include <algorithm>

#include "base/http/url.h"
#include "base/lower_case.h"

namespace muster::dial {
namespace {

constexpr size_t kMostBytes = 1000;
constexpr std::string_view kScheme = "http://";

std::string_view without_scheme(std::string_view text) {
  const bool has = text.size() >= kScheme.size() &&
                   std::equal(kScheme.begin(), kScheme.end(), text.begin(),
                              [](char wanted, char c) { return wanted == lower(c); });
  return has ? text.substr(kScheme.size()) : text;
}

bool has_controls(const std::string& text) {
  return std::any_of(text.begin(), text.end(),
                     [](unsigned char c) { return c < 0x20 || c == 0x7F; });
}

}  // namespace

std::string Proxy::shown() const { return "the proxy at " + address.text() + " (" + origin + ")"; }

Result<Proxy> parse_proxy(std::string_view text, std::string origin) {
  const Error refused{Code::kInvalidArgument,
                      origin +
                          " is not a valid proxy address; write http://[USER:PASSWORD@]HOST:PORT, "
                          "or pass --proxy none"};
  std::string_view host = without_scheme(text);
  const bool has_other = host.size() == text.size() && text.find("://") != std::string_view::npos;
  if (text.size() > kMostBytes || has_other) return fail(refused);
  Proxy proxy{.origin = std::move(origin)};
  if (const size_t at = host.rfind('@'); at != std::string_view::npos) {
    proxy.credentials = percent_decoded(host.substr(0, at));
    if (proxy.credentials.find(':') == std::string::npos) proxy.credentials += ':';
    host.remove_prefix(at + 1);
  }
  if (host.ends_with('/')) host.remove_suffix(1);
  auto address = parse_address(host);
  if (!address || address->port == 0 || has_controls(proxy.credentials)) return fail(refused);
  proxy.address = std::move(*address);
  return proxy;
}

}  // namespace muster::dial
