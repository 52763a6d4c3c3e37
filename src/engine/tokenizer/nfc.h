#pragma once

#include <string>
#include <string_view>

#include "base/result.h"

namespace muster::engine {

// The composed form (NFC) of valid UTF-8, by the Unicode 9 tables that the tokenizers library has.
Result<std::string> to_nfc(std::string_view text);

}  // namespace muster::engine
