#pragma once

#include <string_view>

namespace muster::eval {

// Whether the native engine implements a family, which is config.json's model_type. The list
// follows engine/families/decoder_spec.h; the pool uses it before any machine has the model's files.
bool is_native_family(std::string_view family);

}  // namespace muster::eval
