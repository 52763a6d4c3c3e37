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

// Finds the start and the end of a model's thinking. `tokens` always means all tokens generated so
// far.
class Thinking {
 public:
  // The tokenizer must outlive this object. Without an `opening`, every text thinks.
  Thinking(const TextCodec& tokenizer, ThinkEnd marker, std::string opening)
      : tokenizer_(&tokenizer), marker_(std::move(marker)), opening_(std::move(opening)) {}

  // Call this after each token.
  void see(std::span<const TokenId> tokens);
  // The text has begun with the opening, or needs none.
  [[nodiscard]] bool has_begun() const { return opening_.empty(); }
  // The text has begun with something else. At first, neither of the two holds.
  [[nodiscard]] bool is_plain() const { return is_plain_; }
  // The part of the answer that is in the last `lookback` tokens, with special tokens.
  [[nodiscard]] std::string recent_answer(std::span<const TokenId> tokens, size_t lookback) const;
  // The text up to the end of the latest marker, without special tokens.
  [[nodiscard]] std::optional<std::string> text(std::span<const TokenId> tokens) const;

 private:
  void look_for_opening(std::span<const TokenId> tokens);
  [[nodiscard]] std::string recent(std::span<const TokenId> tokens, size_t lookback) const;

  const TextCodec* tokenizer_;
  ThinkEnd marker_;
  std::string opening_;  // Cleared when the text has it.
  bool is_plain_ = false;
  size_t end_ = 0;    // The number of tokens that complete the latest marker, or 0.
  std::string rest_;  // What follows the marker in its last token.
  size_t start_ = 0;  // The answer is blank before this token, apart from rest_.
};

}  // namespace muster::engine
