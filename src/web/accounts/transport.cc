#include "web/accounts/transport.h"

#include <string>
#include <vector>

#include "base/address.h"
#include "base/network.h"
#include "web/accounts/request_keys.h"
#include "web/http/client.h"

namespace muster::web {

Transport transport_of(const Request& request, const AccessPolicy& policy,
                       const std::vector<std::string>& trusted_proxies) {
  if (is_in_any(request.peer, trusted_proxies))
    return client_of(request, trusted_proxies).is_secure ? Transport::kTrustedTls
                                                         : Transport::kPlain;
  const bool has_certificate = policy.plain_http == PlainHttp::kNothing;
  if (request.is_over_tls)
    return has_certificate ? Transport::kTrustedTls : Transport::kOwnCertificate;
  if (has_certificate) return Transport::kOpenNetwork;
  // Behind a port that Docker or kubectl publishes on localhost, only the Host header shows that.
  // A client that forges it exposes nothing but its own secrets.
  const auto host = parse_address(request.field("host"));
  const bool is_local =
      request.is_from_own_machine || is_loopback(request.peer) || (host && is_loopback(host->host));
  return is_local || policy.plain_http == PlainHttp::kAll ? Transport::kPlain
                                                          : Transport::kOpenNetwork;
}

std::optional<Answer> send_to_tls(const Request& request, const AccessPolicy& policy) {
  const auto host = parse_address(request.field("host"));
  const std::string site = "https://" + (host ? host->text() : "HOST");
  const bool has_secret = (request.method != "GET" && request.method != "HEAD") ||
                          !request.field("authorization").empty() ||
                          !request.field(kLinkKeysField).empty();
  if (has_secret || (!host && policy.plain_http == PlainHttp::kNothing)) {
    return problem(ProblemKind::kForbidden,
                   "Passwords, tokens and link keys are not accepted over plain HTTP. Use " + site +
                       " instead.");
  }
  if (policy.plain_http != PlainHttp::kNothing) return std::nullopt;
  return Reply{.status = 307, .fields = {{"Location", site + request.target.text}}};
}

}  // namespace muster::web
