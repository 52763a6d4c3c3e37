#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "engine/model/prediction.h"
#include "engine/tokenizer/text_codec.h"

namespace muster::engine {

// The model's input, and the tokens that its last positions are to predict.
struct Window {
  std::vector<TokenId> tokens, targets;
  bool is_cut = false;        // The start of the context did not fit.
  bool lists_tokens = false;  // Its score is to have token lists.

  [[nodiscard]] size_t first_output() const { return tokens.size() - targets.size(); }
  // The first four bytes of the SHA-256 of the tokens and the last target, all as little-endian
  // 32-bit numbers.
  [[nodiscard]] uint32_t hash() const;
};

// Turns requests into tokens with the rules of lm-eval's `hf` backend (docs/reference/scoring.md).
// All ids that it returns are within the model's vocabulary.
class Encoder {
 public:
  Encoder(TextCodec& tokenizer, int64_t max_positions, int64_t vocabulary)
      : tokenizer_(&tokenizer),
        max_positions_(static_cast<size_t>(max_positions)),
        vocabulary_(vocabulary) {}

  // The context may be empty, but not the continuation. A long context is cut from the left.
  Result<Window> loglikelihood(const std::string& context, const std::string& continuation);
  // Windows that predict each token once. The last one reaches back for a full context.
  Result<std::vector<Window>> rolling(std::string_view text);
  // The end of the context, with room for `max_new_tokens`. It has no targets.
  Result<Window> prompt(std::string_view context, int64_t max_new_tokens);
  // The whole context. kUnsupported if it leaves no room for a token.
  Result<Window> whole_prompt(std::string_view context);

 private:
  struct Pair {
    std::vector<TokenId> context, continuation;
  };
  Result<std::vector<TokenId>> encode_prompt(std::string_view context);
  Result<Pair> encode_pair(const std::string& context, const std::string& continuation);
  Result<Pair> encode_without_context(const std::string& continuation);
  [[nodiscard]] Result<TokenId> prefix_token() const;
  [[nodiscard]] Status check_ids(std::span<const TokenId> ids) const;

  TextCodec* tokenizer_;
  size_t max_positions_;
  int64_t vocabulary_;
  std::string last_context_;  // The choices of an item share their context.
  std::vector<TokenId> last_context_ids_;
};

// How many tokens two sequences share at their start.
size_t common_prefix(std::span<const TokenId> a, std::span<const TokenId> b);

}  // namespace muster::engine
