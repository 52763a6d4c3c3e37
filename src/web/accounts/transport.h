#pragma once

#include <optional>
#include <string>
#include <vector>

#include "web/accounts/access_policy.h"
#include "web/http/request.h"
#include "web/request/problem.h"

// Which connections may carry a password, a session, a token or a link's key.
namespace muster::web {

Transport transport_of(const Request& request, const AccessPolicy& policy,
                       const std::vector<std::string>& trusted_proxies);

// For a request over the open network: the reply that sends it to HTTPS, if it must go there.
// Requests with a secret are refused instead, because their sender has to stop sending it.
std::optional<Answer> send_to_tls(const Request& request, const AccessPolicy& policy);

}  // namespace muster::web
