#pragma once

#include <string>
#include <vector>

#include "base/json.h"

// Ollama translates OpenAI's fields only on /v1. Its own /api/chat, which muster uses, ignores them
// silently. Source: FromChatRequest() in Ollama's openai/openai.go.
namespace muster::served {

// The value of `think` for a reasoning_effort or an enable_thinking.
Json ollama_think(const Json& effort);

// The object `fields`, with OpenAI's fields in the form of /api/chat. The others stay.
Json to_ollama_fields(const Json& fields);

// The names in the object `fields` that /api/chat ignores even after to_ollama_fields().
std::vector<std::string> ignored_by_ollama(const Json& fields);

}  // namespace muster::served
