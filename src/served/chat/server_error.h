#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "base/json.h"

// The errors of chat servers, and what a client does about each.
namespace muster::served {

// Its texts are the server's own, so pass them through printable().
struct ServerError {
  // Where the error arose.
  enum class Place : uint8_t {
    kTransfer,    // In the HTTP status, or in a reply that is broken.
    kBeforeText,  // The server has reported it in a reply with status 200; likewise below.
    kAfterText,
    kContent,  // The text is blocked or too large, as it would be again.
  };

  int status = 0;  // Of HTTP, or the one that an error inside a reply names. 0: neither.
  std::string text{};
  std::string kind{};       // The error's code and type, if any.
  std::string parameter{};  // The field of the request that it blames, if any.
  Place place = Place::kTransfer;
  bool has_retry_after = false;
  bool is_from_proxy = false;  // The server was not reached, and `text` has the advice.
};

// `body` is a reply or an event in the format of OpenAI, Ollama, vLLM, Google, OpenRouter or
// FastAPI. If `status` is 0, the body's own code counts.
ServerError read_server_error(int status, const Json& body);

enum class Remedy : uint8_t {
  kRetry,       // It may be an accident.
  kWait,        // The server is busy or limits the rate.
  kRefuse,      // The server does not take this request.
  kFixKey,      // No request can succeed; likewise below.
  kFixAddress,  // Or the model's name.
  kAddCredit,
};
Remedy remedy_for(const ServerError& error);

// Whether the server may have found the request invalid. An error that has neither a status nor a
// kind may mean that, although it is retried.
bool may_be_invalid_request(const ServerError& error);

// The wait that the headers retry-after-ms and Retry-After ask for. Absent headers are empty.
std::optional<std::chrono::milliseconds> requested_wait(std::string_view retry_after_ms,
                                                        std::string_view retry_after,
                                                        int64_t now_unix_ms);

}  // namespace muster::served
