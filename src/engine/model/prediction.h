#pragma once

#include <cstdint>
#include <functional>
#include <span>

namespace muster::engine {

using TokenId = int32_t;

// Tokens to run through the model. Each position from `first_output` on predicts its successor.
struct Sequence {
  std::span<const TokenId> tokens;  // 1 to max_positions ids, all within the vocabulary.
  int64_t first_output = 0;         // Less than tokens.size().
  // Empty, or for each output the token whose logit is wanted.
  std::span<const TokenId> targets;
  bool wants_logits = false;  // Observer::logits gets all logits of each output.
  // Recurrent layers keep their state only where a later call is expected to continue.
  bool may_grow = false;     // After the last token. A sequence without targets implies it.
  bool may_restart = false;  // Before the first output, as another sample of a prompt does.
};

// A summary of the logits at one position. If a logit is NaN or +infinity, log_sum_exp is NaN.
struct Prediction {
  double log_sum_exp = 0;  // A token's log-probability is its logit minus this.
  float top = 0, second = 0;
  TokenId top_token = 0;  // The lowest id among equal logits.
  float target = 0;       // The logit of the output's target, if the sequence has targets.
  // The model's own logits are larger than these by `offset`. Softmax ignores that, but a
  // repetition penalty does not.
  double offset = 0;
};

// Both functions may be empty. They are called from any thread.
struct Observer {
  // Called very often, by one thread at a time.
  std::function<void()> progress;
  // Called once per output of a sequence that wants logits, in any order and concurrently.
  std::function<void(size_t sequence, size_t output, const Prediction&, std::span<const float>)>
      logits;
};

}  // namespace muster::engine
