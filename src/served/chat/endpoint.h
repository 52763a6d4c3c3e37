#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/json.h"
#include "base/result.h"

namespace muster::served {

// The address of an OpenAI-compatible API. It has no credentials, so it may be shown and stored.
struct BaseUrl {
  std::string origin;  // Such as "https://example.org:8443", in lower case.
  std::string host;    // Without the port and brackets.
  std::string path;    // Such as "/v1". It has no final slash.
  std::string query;   // Empty, or "?api-version=...".

  // `route` begins with a slash.
  [[nodiscard]] std::string of(std::string_view route = "") const {
    return origin + path + std::string(route) + query;
  }
  // The host with its port.
  [[nodiscard]] std::string authority() const { return origin.substr(origin.find("://") + 3); }
  [[nodiscard]] bool leaves_machine_unencrypted() const;
};

// Values of --model. The first takes a prompt as plain text, and all others take messages.
inline constexpr char kCompletionsBackend[] = "local-completions",
                      kLocalChatBackend[] = "local-chat-completions";

// The text may end in /chat/completions, or unless `is_chat` in /completions. A bare host means its
// /v1. kInvalidArgument never quotes the text, which may have a key.
Result<BaseUrl> parse_base_url(std::string_view text, bool is_chat = true);

// A further header of each request. Its value is as secret as the key.
struct SecretHeader {
  std::string name, variable, value;
};

inline constexpr size_t kMaxSettingsBytes = 1024;  // Of Endpoint::settings().

// A model on a server, and how to ask it.
struct Endpoint {
  std::string backend;  // As in --model.
  BaseUrl url;
  std::string model;
  std::string revision;  // The user's name for its version. Empty: none.
  std::string key;       // Empty: none is sent.
  std::string key_variable;
  std::vector<SecretHeader> headers;
  std::string proxy;  // As in io::HttpRequest.
  uint32_t concurrency = 1, retries = 3;
  std::optional<std::chrono::seconds> given_timeout;
  std::optional<bool> add_bos_token{};  // See apply_add_bos_token().
  uint32_t context_tokens = 0;          // For Ollama. 0: the server's own.
  // The arguments of the chat template, and further fields of each request. Each is an object.
  Json template_args = Json::object(), extra_body = Json::object();

  [[nodiscard]] bool is_chat() const { return backend != kCompletionsBackend; }
  // The last three members, which can change an answer. Empty if none is set.
  [[nodiscard]] std::string settings() const;
  // How long a reply may give no new text.
  [[nodiscard]] std::chrono::seconds timeout() const {
    return given_timeout.value_or(std::chrono::seconds(300));
  }
  // The same before the first text of a server that may think in silence, up to `max_tokens`.
  [[nodiscard]] std::chrono::seconds thinking_timeout(uint32_t max_tokens) const;
  // Replaces the key and the headers' values by "[key]". One so short that an answer may contain it
  // is left.
  [[nodiscard]] std::string without_secrets(std::string text) const;
  // For a server's text that is no answer: one printable line, without any header's value.
  [[nodiscard]] std::string shown(std::string text, size_t max_bytes) const;
};

}  // namespace muster::served
