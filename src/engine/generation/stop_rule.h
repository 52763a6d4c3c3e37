#pragma once

#include <optional>
#include <span>
#include <string>
#include <vector>

#include "base/result.h"
#include "engine/generation/request.h"
#include "engine/generation/thinking.h"
#include "engine/tokenizer/text_codec.h"

namespace muster::engine {

// Where the tokens of one segment end, and what their text is (docs/internals/engine-protocol.md).
class StopRule {
 public:
  // `room` is how many tokens fit into the model's context after the prompt. kUnsupported if the
  // tokenizer cannot decode, and kDataLoss if the prefix leaves no room. The tokenizer must outlive
  // the rule.
  static Result<StopRule> create(TextCodec& tokenizer, const GenerateRequest& request,
                                 int64_t room);

  // Returns whether this token ends the segment.
  bool append(TokenId token);
  // Whether the last of these further tokens would be the first to end it.
  [[nodiscard]] bool ends_exactly(std::span<const TokenId> tokens) const;
  // The fields that depend only on the appended tokens.
  [[nodiscard]] Generation result() const;
  [[nodiscard]] size_t max_new_tokens() const { return max_new_tokens_; }

 private:
  struct Stop {
    std::string text;
    size_t lookback;  // In tokens.
  };
  StopRule() = default;
  Status set_limits(const GenerateRequest& request, int64_t room);
  void push(TokenId token);
  [[nodiscard]] bool completes(const Stop& stop) const;

  const TextCodec* tokenizer_ = nullptr;
  bool is_for_pool_ = false;
  size_t prefix_length_ = 0, max_new_tokens_ = 0, byte_limit_ = 0, plain_tokens_ = 0;
  std::vector<TokenId> end_tokens_;
  std::vector<Stop> stops_;
  std::string end_text_;  // A model can also spell the end token with ordinary tokens.
  std::string prefix_text_;
  std::optional<Thinking> thinking_;
  std::vector<TokenId> tokens_;     // The prefix and the appended ones.
  size_t bytes_bound_ = 0;          // Spares decoding the whole text at every token.
  Ending ending_ = Ending::kLimit;  // Until the end, the one that follows max_new_tokens_.
};

}  // namespace muster::engine
