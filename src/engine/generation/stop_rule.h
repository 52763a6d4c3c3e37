#pragma once

#include <span>
#include <string>
#include <vector>

#include "base/result.h"
#include "engine/generation/request.h"
#include "engine/tokenizer/tokenizer.h"

namespace muster::engine {

// Where the tokens of one request end, and what their text is (docs/internals/engine-protocol.md).
class StopRule {
 public:
  // kUnsupported if the tokenizer cannot decode. The tokenizer must outlive the rule.
  static Result<StopRule> create(Tokenizer& tokenizer, const GenerateRequest& request);

  // Whether the last of these generated tokens ends the text. `max_text_bytes` is the caller's
  // state: 0 for the first token, and then what the call for the previous token has left in it.
  [[nodiscard]] bool ends(std::span<const TokenId> tokens, size_t& max_text_bytes) const;
  // Whether the last token is the first one that ends the text.
  [[nodiscard]] bool ends_exactly(std::span<const TokenId> tokens) const;
  [[nodiscard]] std::string text(std::span<const TokenId> tokens) const;

 private:
  struct Stop {
    std::string text;
    size_t lookback;  // In tokens.
  };
  StopRule() = default;

  const Tokenizer* tokenizer_ = nullptr;
  size_t max_tokens_ = 0, byte_limit_ = 0;
  std::vector<TokenId> end_tokens_;
  std::vector<Stop> stops_;
  std::vector<std::string> cuts_;  // The text is cut at each of these in turn.
};

}  // namespace muster::engine
