#pragma once

#include <cstdint>
#include <optional>

#include "base/file.h"

namespace muster::engine {

// The values of the model options that the native engine applies (base/model_options.h).
struct LoadOptions {
  Path tokenizer{};        // Empty: the model's own.
  int64_t max_length = 0;  // 0: the model's own.
  std::optional<bool> add_bos_token{};
};

}  // namespace muster::engine
