#pragma once

#include <string>

#include "base/json.h"

namespace muster::web {

// The turns of a stored conversation, as the API gives them. `stored` is a JSON list of messages in
// OpenAI's form, and need not be well-formed. Each turn has `role` and the text `content`. It also
// has `thinking`, `tool_calls` and `tool` if the message has something for them.
Json conversation_of(const std::string& stored);

}  // namespace muster::web
