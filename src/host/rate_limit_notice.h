#pragma once

#include <charconv>
#include <chrono>
#include <optional>
#include <string>
#include <string_view>

#include "base/result.h"

// A rate limit of the Hub reaches the client as an error message, which states how long to wait.
namespace muster::host {

inline constexpr std::string_view kRateLimitNotice = "the Hub's rate limit is reached; retry in ";

inline Error rate_limit_error(const std::string& what, std::chrono::seconds wait) {
  return {Code::kTryLater,
          what + ": " + std::string(kRateLimitNotice) + std::to_string(wait.count()) + " s"};
}

// The wait that rate_limit_error() stated; nothing for any other error.
inline std::optional<std::chrono::seconds> rate_limit_wait(const Error& error) {
  const std::string& text = error.message;
  const size_t at = text.find(kRateLimitNotice);
  if (error.code != Code::kTryLater || at == std::string::npos) return std::nullopt;
  uint16_t seconds = 0;
  const char* digits = text.data() + at + kRateLimitNotice.size();
  if (std::from_chars(digits, text.data() + text.size(), seconds).ec != std::errc()) {
    return std::nullopt;
  }
  return std::chrono::seconds(seconds);
}

}  // namespace muster::host
