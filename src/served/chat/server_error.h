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
  int status = 0;  // Of HTTP, or the one that an error inside a reply names. 0: a broken reply.
  std::string text{};
  std::string kind{};       // The error's code and type.
  std::string parameter{};  // The field of the request that it blames, if any.
};

// `body` is a reply or an event in the format of OpenAI, Ollama, vLLM, Google or FastAPI. If
// `status` is 0, the body's own code counts.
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

// The wait that the headers retry-after-ms and Retry-After ask for. Absent headers are empty.
std::optional<std::chrono::milliseconds> requested_wait(std::string_view retry_after_ms,
                                                        std::string_view retry_after,
                                                        int64_t now_unix_ms);

}  // namespace muster::served
