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

constexpr size_t kMaxExplanationBytes = 300;
constexpr char kTokenAdvice[] = "set HF_TOKEN, which has a higher limit";

// Such as "503, Service under maintenance".
std::string status_with_explanation(const HttpHead& head) {
  const std::string explanation = printable(head.value("x-error-message"), kMaxExplanationBytes);
  return std::to_string(head.status) + (explanation.empty() ? "" : ", " + explanation);
}

// For a status without advice of its own.
Error plain_refusal(Code code, const HttpHead& head, const std::string& what) {
  return {code, what + ": the Hub answered " + status_with_explanation(head)};
}

Error allowance_error(const HttpHead& head, const std::string& what, bool is_anonymous) {
  return {Code::kTryLater,
          what + ": the Hub's download allowance is used up (" + status_with_explanation(head) +
              ")" + (is_anonymous ? std::string("; ") + kTokenAdvice : ""),
          Cause::kHubAllowance};
}

}  // namespace

std::chrono::seconds rate_limit_delay(const HttpHead& head) {
  std::string limit = head.value("ratelimit");
  std::erase(limit, ' ');
  std::optional<uint64_t> seconds;
  if (number_after(limit, ";r=").value_or(0) == 0) seconds = number_after(limit, ";t=");
  if (!seconds) seconds = number_after(head.value("retry-after"), "");
  return std::chrono::seconds(
      std::clamp<uint64_t>(seconds.value_or(kDefaultDelaySeconds), 1, kMaxDelaySeconds));
}

Error rate_limit_error(const HttpHead& head, const std::string& what, bool is_anonymous) {
  const auto delay = static_cast<uint32_t>(rate_limit_delay(head).count());
  const std::string explanation = printable(head.value("x-error-message"), kMaxExplanationBytes);
  return {.code = Code::kTryLater,
          .message = what + ": the Hub's rate limit is reached" +
                     (explanation.empty() ? "" : " (" + explanation + ")") + "; " +
                     (is_anonymous ? std::string(kTokenAdvice) + ", or " : "") + "retry in " +
                     std::to_string(delay) + " s",
          .retry_after_s = delay};
}

bool is_hub_outage(const Error& error) {
  return error.code == Code::kTryLater && error.retry_after_s == 0 &&
         error.cause != Cause::kHubAllowance;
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
  if (head.status == 402) return allowance_error(head, what, context.is_anonymous);
  const std::string code = head.value("x-error-code");
  const bool is_denied = head.status == 401 || head.status == 403;
  // The data sets of built-in tasks are public, so no advice about tokens applies.
  if (context.is_data_set) {
    const bool is_lasting = is_denied || head.status == 404;
    return plain_refusal(is_lasting ? Code::kUnsupported : Code::kTryLater, head, what);
  }
  if (is_denied && context.token_rejection) {
    const std::string& why = *context.token_rejection;
    return {Code::kPermission,
            what + ": the Hub rejects the token" + (why.empty() ? "" : " (" + why + ")") +
                ", and without one the model is gated, private or missing; renew HF_TOKEN or run "
                "'hf auth login' on the pool's machines"};
  }
  // The Hub answers 401 to a request without a token, and 403 to an account without access.
  if (code == "GatedRepo") {
    if (head.status != 403) return gated_error(what);
    Error error = gated_despite_token_error(what);  // The Hub tells if a request is under review.
    if (!head.value("x-error-message").empty())
      error.message += " (" + status_with_explanation(head) + ")";
    return error;
  }
  if (is_repository_unknown(head) && !context.is_pinned) {
    // Without a token, the Hub answers 401 for a mistyped name and for a private model alike.
    return {is_denied ? Code::kPermission : Code::kUnsupported,
            what + ": the Hub has no such model; check the name. If the model is private, " +
                kAccessAdvice};
  }
  if (is_denied || is_repository_unknown(head)) {
    return {Code::kPermission, what + ": the Hub denies access (" + status_with_explanation(head) +
                                   "); for a private or gated model, " + kAccessAdvice};
  }
  if (head.status != 404) return plain_refusal(Code::kTryLater, head, what);
  const char* missing = code == "RevisionNotFound" ? "revision"
                        : code == "EntryNotFound"  ? "file or folder"
                                                   : "model or revision";
  return {Code::kUnsupported, what + ": the Hub has no such " + missing,
          code == "EntryNotFound" ? Cause::kNone : Cause::kNoSuchRevision};
}

}  // namespace muster::io
