#include "served/chat/server_error.h"

#include <algorithm>
#include <charconv>
#include <cstdlib>
#include <ctime>
#include <utility>

#include "base/lower_case.h"

namespace muster::served {
namespace {

// Parts of the codes and types of errors that have no status. The first match decides.
constexpr std::pair<std::string_view, Remedy> kErrorKinds[] = {
    {"invalid_api_key", Remedy::kFixKey}, {"authentication_error", Remedy::kFixKey},
    {"rate_limit", Remedy::kWait},        {"overloaded", Remedy::kWait},
    {"invalid_request", Remedy::kRefuse}, {"badrequest", Remedy::kRefuse},
    {"context_length", Remedy::kRefuse},  {"content_filter", Remedy::kRefuse},
    {"content_policy", Remedy::kRefuse}};

std::string error_field_text(const Json& value) {
  if (value.is_null()) return "";
  return value.is_string() ? value.get<std::string>()
                           : value.dump(-1, ' ', false, Json::error_handler_t::replace);
}

std::optional<std::chrono::milliseconds> wait_of_number(std::string_view header, double unit_ms) {
  constexpr double kLongestMs = 1e12;
  const std::string text(header);
  char* end = nullptr;
  const double number = std::strtod(text.c_str(), &end);
  if (text.empty() || *end != '\0' || !(number >= 0)) return std::nullopt;
  return std::chrono::milliseconds(static_cast<int64_t>(std::min(number * unit_ms, kLongestMs)));
}

const Json& error_object(const Json& body) {
  const Json& outer = body.is_array() && !body.empty() ? body.front() : body;
  const Json& inner = get_or_null(outer, "error");
  return inner.is_null() ? outer : inner;
}

std::string error_message(const Json& error) {
  for (const char* key : {"message", "detail"}) {
    if (std::string text = error_field_text(get_or_null(error, key)); !text.empty()) return text;
  }
  return error_field_text(error);
}

// OpenRouter's own message is only "Provider returned error".
void add_provider_error(const Json& metadata, ServerError& found) {
  const std::string raw = error_field_text(get_or_null(metadata, "raw"));
  const std::string provider = error_field_text(get_or_null(metadata, "provider_name"));
  const Json body = parse_json(raw, raw.size()).value_or(Json(raw));
  const Json& error = error_object(body);
  for (const std::string& part :
       {provider, error_message(error), error_field_text(get_or_null(metadata, "reasons"))}) {
    if (!part.empty()) found.text.append(": ").append(part);
  }
  if (found.parameter.empty()) found.parameter = error_field_text(get_or_null(error, "param"));
}

// 0 unless the code is a status of HTTP.
int status_in(const std::string& code) {
  int status = 0;
  const char* end = code.data() + code.size();
  const bool is_number = std::from_chars(code.data(), end, status).ptr == end;
  return is_number && status >= 400 && status < 600 ? status : 0;
}

Remedy remedy_by_status(const ServerError& error) {
  const int status = error.status;
  // OpenRouter sends 402 with Retry-After while the requests in flight may use up the credit.
  if (status == 402) return error.has_retry_after ? Remedy::kWait : Remedy::kAddCredit;
  if (status == 401) return Remedy::kFixKey;
  if (status == 404 || status == 405 || status / 100 == 3) return Remedy::kFixAddress;
  // OpenAI and Groq send this for a request that exceeds a whole minute's tokens.
  if (status == 429 && error.text.starts_with("Request too large")) return Remedy::kRefuse;
  if (status == 429 || status == 503 || status == 529) return Remedy::kWait;
  // 403 may mean the key, but OpenRouter also sends it for a moderated prompt.
  return status / 100 == 4 && status != 408 && status != 409 ? Remedy::kRefuse : Remedy::kRetry;
}

Remedy remedy_by_kind(const std::string& kind) {
  for (const auto& [part, remedy] : kErrorKinds) {
    if (kind.find(part) != std::string::npos) return remedy;
  }
  return Remedy::kRetry;
}

}  // namespace

ServerError read_server_error(int status, const Json& body) {
  const Json& error = error_object(body);
  const std::string code = error_field_text(get_or_null(error, "code"));
  const std::string type = error_field_text(get_or_null(error, "type"));
  ServerError found{.status = status == 0 ? status_in(code) : status,
                    .text = error_message(error),
                    .kind = lower(code + (code.empty() || type.empty() ? "" : " ") + type),
                    .parameter = error_field_text(get_or_null(error, "param"))};
  add_provider_error(get_or_null(error, "metadata"), found);
  return found;
}

Remedy remedy_for(const ServerError& error) {
  if (error.place == ServerError::Place::kContent) return Remedy::kRefuse;
  if (error.kind.find("insufficient_quota") != std::string::npos) return Remedy::kAddCredit;
  const Remedy remedy = error.status == 0 ? remedy_by_kind(error.kind) : remedy_by_status(error);
  // Waits end only when no text arrives, so they would never end for such a reply.
  const bool is_endless = remedy == Remedy::kWait && error.place == ServerError::Place::kAfterText;
  return is_endless ? Remedy::kRetry : remedy;
}

bool may_be_invalid_request(const ServerError& error) {
  if (error.status != 0) return error.status == 400 || error.status == 422;
  return error.place == ServerError::Place::kBeforeText &&
         (error.kind.empty() || remedy_for(error) == Remedy::kRefuse);
}

std::optional<std::chrono::milliseconds> requested_wait(std::string_view retry_after_ms,
                                                        std::string_view retry_after,
                                                        int64_t now_unix_ms) {
  if (const auto wait = wait_of_number(retry_after_ms, 1)) return wait;
  if (const auto wait = wait_of_number(retry_after, 1000)) return wait;
  std::tm date{};
  if (::strptime(std::string(retry_after).c_str(), "%a, %d %b %Y %H:%M:%S", &date) == nullptr)
    return std::nullopt;
  return std::chrono::milliseconds(std::max<int64_t>(0, ::timegm(&date) * 1000 - now_unix_ms));
}

}  // namespace muster::served
