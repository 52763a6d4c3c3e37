#include "io/hub/hub_response.h"

#include <algorithm>
#include <charconv>
#include <string_view>

#include "base/cause.h"
#include "base/printable.h"

namespace muster::io {
namespace {

constexpr uint64_t kDefaultDelaySeconds = 10, kMaxDelaySeconds = 3600;

constexpr char kAccessAdvice[] =
    "set HF_TOKEN. In a pool, also pass --share_weights, or set HF_TOKEN on the coordinator and on "
    "every worker";

// The whole number that follows the first `prefix` in `text`.
std::optional<uint64_t> number_after(std::string_view text, std::string_view prefix) {
  const size_t at = text.find(prefix);
  if (at == std::string_view::npos) return std::nullopt;
  text.remove_prefix(at + prefix.size());
  uint64_t number = 0;
  const auto parsed = std::from_chars(text.data(), text.data() + text.size(), number);
  return parsed.ec == std::errc() ? std::optional(number) : std::nullopt;
}

// Without a token, the Hub answers 401 both for a private repository and for one that is missing.
bool is_repository_unknown(const HttpHead& head) {
  return head.value("x-error-code") == "RepoNotFound" ||
         head.value("x-error-message").starts_with("Invalid username or password");
}

// The data sets of built-in tasks are public, so no advice about tokens applies.
Error data_set_refusal(const HttpHead& head, const std::string& what) {
  const bool is_lasting = head.status == 401 || head.status == 403 || head.status == 404;
  const std::string reason = printable(head.value("x-error-message"), 150);
  return {is_lasting ? Code::kUnsupported : Code::kTryLater,
          what + ": the Hub answered " + std::to_string(head.status) +
              (reason.empty() ? "" : ", " + reason)};
}

}  // namespace

std::chrono::seconds rate_limit_delay(const HttpHead& head) {
  std::string limit = head.value("ratelimit");
  std::erase(limit, ' ');
  std::optional<uint64_t> seconds = number_after(limit, ";t=");
  if (!seconds) seconds = number_after(head.value("retry-after"), "");
  return std::chrono::seconds(
      std::clamp<uint64_t>(seconds.value_or(kDefaultDelaySeconds), 1, kMaxDelaySeconds));
}

std::string next_page_query(const HttpHead& head) {
  const std::string links = head.value("link");
  const size_t next = std::min(links.find("rel=\"next\""), links.find("rel=next"));
  if (next == std::string::npos) return "";
  const size_t end = links.rfind('>', next), open = links.rfind('<', end);
  if (end == std::string::npos || open == std::string::npos) return "";
  const size_t begin = std::min(links.find('?', open), end);
  const std::string query = links.substr(begin, end - begin);
  const auto is_plain = [](unsigned char c) { return c > 0x20 && c < 0x7F && c != '#'; };
  return std::all_of(query.begin(), query.end(), is_plain) ? query : "";
}

std::optional<uint64_t> body_offset(const HttpHead& head) {
  if (head.status == 200) return 0;
  return number_after(head.value("content-range"), "bytes ");
}

Error gated_error(const std::string& what) {
  return {Code::kPermission,
          what + ": the model is gated; accept its terms on the Hub, then " + kAccessAdvice};
}

Error gated_despite_token_error(const std::string& what) {
  return {Code::kPermission,
          what +
              ": the model is gated, and the token gives no access to it; check that the token is "
              "valid, accept the model's terms on the Hub with the same account, and wait until "
              "access is granted"};
}

Error expired_token_error(const std::string& what) {
  return {Code::kPermission,
          what +
              ": the token from 'hf auth login' has expired, and without one the model is gated, "
              "private or missing; log in again on the pool's machines, or set HF_TOKEN to a token "
              "that does not expire"};
}

Error hub_refusal(const HttpHead& head, const std::string& what, const RefusalContext& context) {
  if (context.is_data_set) return data_set_refusal(head, what);
  const std::string code = head.value("x-error-code"), status = std::to_string(head.status);
  const std::string reason = printable(head.value("x-error-message"), 150);
  const bool is_denied = head.status == 401 || head.status == 403;
  if (is_denied && context.token_rejection) {
    const std::string& why = *context.token_rejection;
    return {Code::kPermission,
            what + ": the Hub rejects the token" + (why.empty() ? "" : " (" + why + ")") +
                ", and without one the model is gated, private or missing; renew HF_TOKEN or run "
                "'hf auth login' on the pool's machines"};
  }
  // The Hub answers 401 to a request without a token, and 403 to an account without access.
  if (code == "GatedRepo") {
    return head.status == 403 ? gated_despite_token_error(what) : gated_error(what);
  }
  if (is_repository_unknown(head) && !context.is_pinned) {
    // Without a token, the Hub answers 401 for a mistyped name and for a private model alike.
    return {is_denied ? Code::kPermission : Code::kUnsupported,
            what + ": the Hub has no such model; check the name. If the model is private, " +
                kAccessAdvice};
  }
  if (is_denied || is_repository_unknown(head)) {
    return {Code::kPermission, what + ": the Hub denies access (" + status +
                                   (reason.empty() ? "" : ", " + reason) +
                                   "); for a private or gated model, " + kAccessAdvice};
  }
  if (head.status != 404) return {Code::kTryLater, what + ": the Hub answered " + status};
  const char* missing = code == "RevisionNotFound" ? "revision"
                        : code == "EntryNotFound"  ? "file or folder"
                                                   : "model or revision";
  return {Code::kUnsupported, what + ": the Hub has no such " + missing,
          code == "EntryNotFound" ? Cause::kNone : Cause::kNoSuchRevision};
}

}  // namespace muster::io
