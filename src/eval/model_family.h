#pragma once

#include <string_view>

#include "base/json.h"

namespace muster::eval {

// Whether the native engine implements a family, which is config.json's model_type. The pool uses
// this before any machine has the model's files.
bool is_native_family(std::string_view family);

// Whether the native engine of release 1 implements the family and the RoPE of this config.json:
// llama or gpt_neox, without YaRN.
bool is_native_in_release_1(const Json& config);

}  // namespace muster::eval
