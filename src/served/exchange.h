#pragma once

#include <chrono>
#include <functional>
#include <optional>
#include <string>

#include "base/json.h"
#include "eval/item.h"
#include "io/http.h"
#include "served/chat/chat_request.h"
#include "served/chat/endpoint.h"
#include "served/chat/reply.h"

// One request to a chat server, and its reply.
namespace muster::served {

using Clock = std::chrono::steady_clock;

// What an exchange shares with those that run beside it. The functions are thread-safe.
struct ExchangeContext {
  const Endpoint& endpoint;
  Dialect dialect;
  std::string marker;  // It ends the thinking.
  io::HttpSession& session;
  std::function<bool()> is_cancelled;
  std::function<void()> on_text;
  // When any request last received text. A request that has received none may be in the server's
  // queue, so it does not time out while others advance.
  std::function<Clock::time_point()> last_text_at;
  // Whether a text without any marker is known to be an answer.
  std::function<bool()> answers_at_once;
  bool ends_at_first_text = false;  // For a request that only shows whether the server takes it.
};

struct Exchange {
  Reply reply{};
  std::optional<ServerError> error{};  // Its text is printable, and has no secret.
  std::optional<std::chrono::milliseconds> requested_wait{};
};

// Ends the reply early once its answer has one of the request's stop strings. Such a reply has no
// token counts. It fails after the endpoint's timeout without new text, and after another timeout
// for each 100 tokens of the limit. An unknown server has its thinking_timeout() for the first
// text.
Exchange send_chat(const ExchangeContext& context, const Json& body,
                   const eval::Generation& generation);

}  // namespace muster::served
