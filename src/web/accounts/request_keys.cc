#include "web/accounts/request_keys.h"

#include <sodium.h>

#include <utility>

#include "base/address.h"

namespace muster::web {
namespace {

// A page of another site can make its own name resolve to 127.0.0.1, but cannot change its Host.
bool names_this_machine(std::string_view host) {
  const auto address = parse_address(host);
  return address && is_loopback(address->host);
}

bool begins_with_key(const Target& target, const std::string& key) {
  if (target.segments.empty()) return false;
  const std::string& first = target.segments.front();
  return first.size() == key.size() && sodium_memcmp(first.data(), key.data(), key.size()) == 0;
}

}  // namespace

tl::expected<Request, Problem> admit(Request request, const AccessPolicy& policy) {
  Target& target = request.target;
  for (const auto& [name, value] : target.query) {
    if (name == "link_keys") request.fields[kLinkKeysField] = value;
  }
  std::erase_if(target.query, [](const auto& field) { return field.first == "link_keys"; });
  if (!policy.is_local()) return request;
  if (!names_this_machine(request.field("host"))) {
    return problem(ProblemKind::kForbidden,
                   "'muster view' answers only at localhost, 127.0.0.1 or [::1].");
  }
  if (!begins_with_key(target, policy.view_key)) {
    return problem(ProblemKind::kForbidden,
                   "This address lacks the key, which changes at every start. Open the link that "
                   "'muster view' printed last.");
  }
  target.segments.erase(target.segments.begin());
  return request;
}

}  // namespace muster::web
