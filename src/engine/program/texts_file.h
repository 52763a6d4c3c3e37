#pragma once

#include "base/file.h"
#include "base/result.h"
#include "engine/tokenizer/text_codec.h"

namespace muster::engine {

// Encodes a file with one JSON string per line. Returns a line with the token ids of each,
// including the special tokens that the tokenizer adds by default.
Result<std::string> encode_file(TextCodec& tokenizer, const Path& texts);

}  // namespace muster::engine
