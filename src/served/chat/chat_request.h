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
enum class Dialect : uint8_t { kOpenAi, kOllama, kLlamaServer, kVllm, kLmStudio };

// Whether a client can steer the server's chat template: turn the thinking off, or let the model
// continue a begun answer.
inline bool steers_template(Dialect dialect) {
  return dialect != Dialect::kOpenAi && dialect != Dialect::kLmStudio;
}

// Names of fields that a request leaves out. Without "max_tokens" it has max_completion_tokens.
using DroppedSettings = std::set<std::string>;

// Empty if nothing was dropped that can change an answer.
std::string note_on_dropped(const DroppedSettings& dropped);

// The seed that is sent. It has 31 bits, because Ollama ignores the lower bits of a large one. The
// samples of one prompt always get different seeds.
uint32_t served_seed(const eval::Request& request);

// For a chat, the request's context is its messages as JSON, or an object with `messages` and
// `tools`. The body never has stop strings, since
// some servers also apply them to the reasoning. Ollama gets the format of /api/chat or
// /api/generate, in which it can be told to refuse a prompt instead of cutting it.
Json chat_body(const Endpoint& endpoint, Dialect dialect, const eval::Request& request,
               const DroppedSettings& dropped);

// The token limit of a trivial request, which shows whether a fault is the server's or an item's.
inline constexpr uint32_t kProbeTokens = 16;

// Replaces each value that a server with that setting might refuse, such as a temperature above 1.
eval::Generation with_ordinary_values(eval::Generation generation);

// The setting in `body` that `error` names, if a request can do without it. Empty if the value in
// `generation` may be at fault instead: one that is not ordinary, or a limit above kProbeTokens.
// The error may name a setting by chance, so only a reply without it proves the refusal.
std::string unsupported_field(const ServerError& error, const Json& body,
                              const eval::Generation& generation);

}  // namespace muster::served
