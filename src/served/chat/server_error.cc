#include "served/chat/server_error.h"

#include <algorithm>
#include <cstdlib>
#include <ctime>

namespace muster::served {
namespace {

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

}  // namespace

ServerError read_server_error(int status, const Json& body) {
  const Json& outer = body.is_array() && !body.empty() ? body.front() : body;
  const Json& inner = get_or_null(outer, "error");
  const Json& error = inner.is_null() ? outer : inner;
  const Json& code = get_or_null(error, "code");
  ServerError found{
      .status = status,
      .text = error_field_text(get_or_null(error, "message")),
      .kind = error_field_text(code) + " " + error_field_text(get_or_null(error, "type")),
      .parameter = error_field_text(get_or_null(error, "param"))};
  if (found.text.empty()) found.text = error_field_text(get_or_null(error, "detail"));
  if (found.text.empty()) found.text = error_field_text(error);
  if (status == 0 && code.is_number_integer() && code >= 400 && code < 600)
    found.status = code.get<int>();
  return found;
}

Remedy remedy_for(const ServerError& error) {
  const int status = error.status;
  if (status == 402 || error.kind.find("insufficient_quota") != std::string::npos)
    return Remedy::kAddCredit;
  if (status == 401) return Remedy::kFixKey;
  if (status == 404 || status == 405 || status / 100 == 3) return Remedy::kFixAddress;
  if (status == 429 || status == 503 || status == 529) return Remedy::kWait;
  // 403 may mean the key, but OpenRouter also sends it for a moderated prompt.
  return status / 100 == 4 && status != 408 && status != 409 ? Remedy::kRefuse : Remedy::kRetry;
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
