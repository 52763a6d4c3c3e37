#pragma once

#include <cstdint>
#include <set>
#include <string>

#include "base/json.h"
#include "eval/item.h"
#include "served/chat/endpoint.h"
#include "served/chat/server_error.h"

namespace muster::served {

// The servers whose requests differ.
enum class Dialect : uint8_t { kOpenAi, kOllama, kLlamaServer, kVllm };

// Names of fields that a request leaves out. Without "max_tokens" it has max_completion_tokens.
using DroppedSettings = std::set<std::string>;

// Empty if nothing was dropped that can change an answer.
std::string note_on_dropped(const DroppedSettings& dropped);

// The seed that is sent. It has 31 bits, because Ollama ignores the lower bits of a large one. The
// samples of one prompt always get different seeds.
uint32_t served_seed(const eval::Request& request);

// The request's context is its messages as JSON. The body never has stop strings, since some
// servers also apply them to the reasoning. Ollama gets the format of /api/chat, in which it can be
// told to refuse a prompt instead of cutting it.
Json chat_body(const Endpoint& endpoint, Dialect dialect, const eval::Request& request,
               const DroppedSettings& dropped);

// The field of `body` that the server does not support, according to `error`. Empty if the error
// is about something else, such as a field's value, or if a request cannot do without that field.
std::string unsupported_field(const ServerError& error, const Json& body);

}  // namespace muster::served
