#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>

#include "base/result.h"
#include "io/http.h"

// What the status and the headers of the Hub's responses mean. All of them are untrusted.
namespace muster::io {

// How long to wait after a 429: from RateLimit ("api";r=0;t=55), else Retry-After in seconds, else
// 10 s. RateLimit's window counts only if it has no requests left. Between 1 s and one hour.
std::chrono::seconds rate_limit_delay(const HttpHead& head);
// kTryLater, with that delay.
Error rate_limit_error(const HttpHead& head, const std::string& what, bool is_anonymous);

// Whether the Hub could not be reached or has failed, rather than refused or limited the request.
bool is_hub_outage(const Error& error);

// The query of the next page, such as "?cursor=x"; empty on the last page. The link's host is
// ignored, so that a mirror's listing stays on the mirror and the token goes nowhere else.
std::string next_page_query(const HttpHead& head);

// The offset in the file at which the body begins: 0 for a 200, Content-Range's for a 206.
std::optional<uint64_t> body_offset(const HttpHead& head);

// What was known when a request was refused.
struct RefusalContext {
  bool is_pinned = false;  // The repository exists, because a job is pinned to it.
  // The Hub's reason for rejecting this machine's token, if the request was repeated without it.
  std::optional<std::string> token_rejection;
  bool is_data_set = false;
  bool is_anonymous = false;
};

// The error for a status other than 200 and 206. kUnsupported: no such model, revision or file.
// kPermission: gated, private or a rejected token. kTryLater: anything else.
Error hub_refusal(const HttpHead& head, const std::string& what, const RefusalContext& context);

// The errors for a gated repository to which this machine has no access, without and with a token.
Error gated_error(const std::string& what);
Error gated_despite_token_error(const std::string& what);
// Replaces any kPermission error while HubSettings::has_expired_token() is true.
Error expired_token_error(const std::string& what);

}  // namespace muster::io
