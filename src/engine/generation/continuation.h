#pragma once

#include <optional>
#include <span>
#include <vector>

#include "base/result.h"
#include "engine/families/decoder_spec.h"
#include "engine/generation/request.h"
#include "engine/generation/stop_rule.h"

namespace muster::engine {

// The tokens that follow one prompt. Each step either checks a whole draft or, once no draft is
// left, generates one token. A step is: sequences(), see() for each of their outputs, end_step().
class Continuation {
 public:
  // `tolerance` is in logits, and applies to drafts.
  Continuation(const GenerateRequest& request, std::vector<TokenId> prompt, StopRule stop_rule,
               const DecoderSpec& spec, double tolerance);

  // They are valid until end_step().
  [[nodiscard]] std::vector<Sequence> sequences() const;
  // `position` is in the sequence. `logits` is empty unless the sequence wants them. Calls for
  // different positions may run concurrently.
  void see(size_t position, const Prediction& prediction, std::span<const float> logits);
  // Returns the outcome if this step was the last.
  std::optional<Result<Generation>> end_step();

  // The prompt, followed by the current draft or the generated tokens.
  [[nodiscard]] std::span<const TokenId> tokens() const { return tokens_; }
  // The most tokens that the model will have to hold.
  [[nodiscard]] size_t max_length() const { return max_length_; }

 private:
  struct Step {
    TokenId token = 0;
    bool is_allowed = false;  // False also if the prediction is not finite.
    bool is_best = false;
    double log_probability = 0;
  };
  [[nodiscard]] bool checks_draft() const { return draft_ < drafts_.size(); }
  [[nodiscard]] std::span<const TokenId> new_tokens() const;
  void start_draft(size_t first);
  [[nodiscard]] Step take_top(size_t position, const Prediction& prediction) const;
  [[nodiscard]] Step choose(size_t position, const Prediction& prediction,
                            std::span<const float> logits) const;
  [[nodiscard]] Generation result() const;

  Decoding decoding_;
  StopRule stop_rule_;
  std::vector<std::vector<TokenId>> drafts_;
  std::vector<TokenId> tokens_;
  size_t prompt_length_, max_length_, long_rope_after_;
  int64_t vocabulary_;
  double tolerance_;
  size_t draft_ = 0;
  std::vector<Step> steps_;  // One per new token, including the one that is being generated.
  size_t max_text_bytes_ = 0;
};

}  // namespace muster::engine
