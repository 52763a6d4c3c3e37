#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"

namespace muster::engine {

using TokenId = int32_t;

// What scoring and generation need of a tokenizer.
class TextCodec {
 public:
  virtual ~TextCodec() = default;

  // The ids of `text` with the special tokens the tokenizer adds by default (a begin token, for
  // Llama's; none for GPT-2's), or without. Text that begins with the prefix token's own text
  // gets none added, as lm-eval has it. kDataLoss when `text` is not UTF-8.
  virtual Result<std::vector<TokenId>> encode(std::string_view text, bool add_special) = 0;
  // Encodes the prompt of a generation. Like encode(text, true), but only the begin token's text
  // suppresses the special tokens, never the end token's.
  virtual Result<std::vector<TokenId>> encode_prompt(std::string_view text) = 0;

  // kUnsupported names a decoding setting that is not implemented. Encoding works regardless.
  [[nodiscard]] virtual Status can_decode() const = 0;
  // The text of `ids`, as transformers' decode() returns it. It is always valid UTF-8: other bytes
  // become U+FFFD. Unknown ids are skipped. Requires can_decode().
  [[nodiscard]] virtual std::string decode(std::span<const TokenId> ids,
                                           bool skip_special) const = 0;

  // The end-of-sequence token; -1 if there is none.
  [[nodiscard]] virtual TokenId end_token() const = 0;
  // Stands in for an empty context: the begin token, else the end token; -1 when neither exists.
  [[nodiscard]] virtual TokenId prefix_token() const = 0;
};

}  // namespace muster::engine
