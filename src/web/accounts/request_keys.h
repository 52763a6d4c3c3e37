#pragma once

#include <string>

#include "web/accounts/access_policy.h"
#include "web/http/request.h"
#include "web/request/problem.h"

// The keys that a request can carry instead of a session.
namespace muster::web {

// The header with the keys of run links (wire/records/link_key.h), separated by commas.
inline constexpr const char* kLinkKeysField = "x-muster-link-keys";

// Returns the request as the routes see it. The parameter `link_keys`, which a download needs in
// place of the header, becomes that header.
//
// Under `muster view`, the path loses its first segment, which must be the policy's key.
// kForbidden: it is not, or the Host header does not name this machine. Any port is accepted,
// because a tunnel may have another.
tl::expected<Request, Problem> admit(Request request, const AccessPolicy& policy);

}  // namespace muster::web
