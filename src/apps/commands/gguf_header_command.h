#pragma once

#include <string_view>

namespace muster::apps {

// `muster gguf-header REQUEST`, with which the Python package reads a GGUF file's header, here or
// on the Hub (docs/internals/llama-engine.md#the-header). Prints one JSON object, also for a
// failure. Returns the exit code.
int print_gguf_header(std::string_view request);

}  // namespace muster::apps
