#include "served/chat/endpoint.h"

#include <algorithm>
#include <cctype>
#include <functional>
#include <utility>

#include "base/address.h"
#include "base/lower_case.h"
#include "base/printable.h"

namespace muster::served {
namespace {

constexpr size_t kMaxBaseUrlBytes = 400;
constexpr size_t kMinSecretBytes = 12;

// A short secret is replaced only as a whole word.
std::string mask_secrets(const Endpoint& endpoint, bool with_short_headers, std::string text) {
  constexpr std::string_view kMask = "[key]";
  std::vector<std::string> secrets;
  if (endpoint.key.size() >= kMinSecretBytes) secrets.push_back(endpoint.key);
  for (const SecretHeader& header : endpoint.headers) {
    // A server may quote "Basic TOKEN" without its first word.
    for (const std::string& part :
         {header.value, header.value.substr(header.value.rfind(' ') + 1)}) {
      if (part.size() >= (with_short_headers ? 1 : kMinSecretBytes)) secrets.push_back(part);
    }
  }
  // One secret may contain another.
  std::ranges::sort(secrets, std::greater(), [](const std::string& one) { return one.size(); });
  const auto is_in_word = [&](size_t at) {
    return at < text.size() && std::isalnum(static_cast<unsigned char>(text[at])) != 0;
  };
  for (const std::string& secret : secrets) {
    for (size_t at = text.find(secret); at != std::string::npos; at = text.find(secret, at + 1)) {
      if (secret.size() < kMinSecretBytes && (is_in_word(at - 1) || is_in_word(at + secret.size())))
        continue;
      text.replace(at, secret.size(), kMask);
      at += kMask.size() - 1;
    }
  }
  return text;
}

}  // namespace

bool BaseUrl::leaves_machine_unencrypted() const {
  return origin.starts_with("http://") && !is_loopback(host);
}

Result<BaseUrl> parse_base_url(std::string_view text, bool is_chat) {
  const auto refuse = [](const std::string& why) {
    return fail(Code::kInvalidArgument, "base_url " + why);
  };
  const auto is_plain = [](char one) { return one > ' ' && one < 0x7f && one != '#'; };
  const size_t scheme_end = text.find("://");
  const std::string scheme = lower(text.substr(0, scheme_end));
  if (scheme_end == std::string_view::npos || (scheme != "http" && scheme != "https") ||
      text.size() > kMaxBaseUrlBytes || !std::ranges::all_of(text, is_plain))
    return refuse("must be an address of up to 400 bytes, such as http://localhost:8000/v1");
  text.remove_prefix(scheme_end + 3);
  BaseUrl url;
  const size_t query_begin = std::min(text.find('?'), text.size());
  url.query = text.substr(query_begin);
  const bool has_other_query = !url.query.empty() && (!url.query.starts_with("?api-version=") ||
                                                      url.query.find('&') != std::string::npos);
  const size_t path_begin = std::min(text.find('/'), query_begin);
  const std::string authority = lower(text.substr(0, path_begin));
  if (has_other_query || authority.find('@') != std::string::npos) {
    return refuse(
        "is stored with the run, so it must have no password and no query other than api-version; "
        "put the key into OPENAI_API_KEY");
  }
  const auto address = parse_address(authority);
  if (!address) return refuse("has no valid host and port");
  url.origin = scheme + "://" + authority;
  url.host = address->host;
  url.path = text.substr(path_begin, query_begin - path_begin);
  while (url.path.ends_with('/')) url.path.pop_back();
  if (url.path.empty()) url.path = "/v1";
  constexpr std::string_view kChatRoute = "/chat/completions", kPlainRoute = "/completions";
  if (url.path.ends_with(kChatRoute)) url.path.resize(url.path.size() - kChatRoute.size());
  if (!url.path.ends_with(kPlainRoute)) return url;
  if (is_chat) {
    return refuse(
        "names the API for plain completions, which is for --model local-completions; end it with "
        "/v1 or /chat/completions");
  }
  url.path.resize(url.path.size() - kPlainRoute.size());
  return url;
}

std::string Endpoint::settings() const {
  nlohmann::json sorted = nlohmann::json::object();
  if (!template_args.empty()) sorted["chat_template_args"] = template_args;
  if (!extra_body.empty()) sorted["extra_body"] = extra_body;
  if (context_tokens > 0) sorted["max_length"] = context_tokens;
  return sorted.empty() ? "" : sorted.dump();
}

// OpenAI's own client waits 600 s. A longer thought gets the time that a slow service needs for it.
std::chrono::seconds Endpoint::thinking_timeout(uint32_t max_tokens) const {
  constexpr uint32_t kMinSeconds = 600, kTokensPerSecond = 20;
  return given_timeout.value_or(
      std::chrono::seconds(std::max(kMinSeconds, max_tokens / kTokensPerSecond)));
}

std::string Endpoint::without_secrets(std::string text) const {
  return mask_secrets(*this, /*with_short_headers=*/false, std::move(text));
}

std::string Endpoint::shown(std::string text, size_t max_bytes) const {
  return printable(mask_secrets(*this, /*with_short_headers=*/true, std::move(text)), max_bytes);
}

}  // namespace muster::served
