#pragma once

#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>

#include "engine/generation/request.h"
#include "engine/tokenizer/text_codec.h"

namespace muster::engine {

// As in lm-eval, an answer starts after the white space that follows the thinking.
std::string without_leading_space(std::string_view text);

// Finds the end of a model's thinking. `tokens` always means all tokens generated so far.
class Thinking {
 public:
  // The tokenizer must outlive this object.
  Thinking(const TextCodec& tokenizer, ThinkEnd marker)
      : tokenizer_(&tokenizer), marker_(std::move(marker)) {}

  // Call this after each token.
  void see(std::span<const TokenId> tokens);
  // The part of the answer that is in the last `lookback` tokens, with special tokens.
  [[nodiscard]] std::string recent_answer(std::span<const TokenId> tokens, size_t lookback) const;
  // The text up to the end of the latest marker, without special tokens.
  [[nodiscard]] std::optional<std::string> text(std::span<const TokenId> tokens) const;

 private:
  [[nodiscard]] std::string recent(std::span<const TokenId> tokens, size_t lookback) const;

  const TextCodec* tokenizer_;
  ThinkEnd marker_;
  size_t end_ = 0;    // The number of tokens that complete the latest marker, or 0.
  std::string rest_;  // What follows the marker in its last token.
  size_t start_ = 0;  // The answer is blank before this token, apart from rest_.
};

}  // namespace muster::engine
