#pragma once

#include <optional>
#include <span>
#include <string>
#include <vector>

#include "base/result.h"
#include "engine/generation/draft_check.h"
#include "engine/generation/request.h"
#include "engine/generation/stop_rule.h"
#include "engine/generation/token_counts.h"
#include "engine/model/predictor.h"

namespace muster::engine {

// How closely this engine expects other machines to match it.
struct Precision {
  double tolerance = 0;  // In logits.
  std::string numeric_class = "approximate";
};

// One segment of the tokens that follow a prompt. Each step either checks a part of a draft or,
// once no draft is left, generates one token. A step is: sequence(), see() for each of its outputs,
// end_step().
class Continuation {
 public:
  // The ids of `prompt` and of the request's prefix must be within the vocabulary.
  Continuation(const GenerateRequest& request, std::vector<TokenId> prompt, StopRule stop_rule,
               const ModelLimits& spec, Precision precision);

  // It is valid until end_step().
  [[nodiscard]] Sequence sequence() const;
  // `logits` is empty unless the sequence wants them. Calls for different outputs may run
  // concurrently.
  void see(size_t output, const Prediction& prediction, std::span<const float> logits);
  // Returns the outcome if this step was the last.
  std::optional<Result<Generation>> end_step();

  // The prompt and the prefix.
  [[nodiscard]] std::span<const TokenId> given() const { return std::span(tokens_).first(given_); }
  // How many positions the next step predicts.
  [[nodiscard]] size_t outputs() const { return steps_.size() - done_; }
  [[nodiscard]] bool has_drafts() const { return !drafts_.empty(); }
  // Whether the next step checks a draft, rather than generates a token.
  [[nodiscard]] bool checks_draft() const { return draft_ < drafts_.size(); }
  // How many tokens the cache holds after the next step, and at most after the last one.
  [[nodiscard]] size_t length() const { return given_ + steps_.size() - 1; }
  [[nodiscard]] size_t max_length() const { return given_ + stop_rule_.max_new_tokens(); }

 private:
  struct Step {
    TokenId token = 0;
    double slack = 0;  // In tolerances. Infinite also if the prediction is not finite.
    double log_probability = 0;
  };
  void start_draft(size_t first);
  void restart(std::vector<Step> kept);
  void plan_step();
  [[nodiscard]] Step take_top(size_t index, const Prediction& prediction) const;
  [[nodiscard]] Step choose(size_t index, const Prediction& prediction,
                            std::span<const float> logits) const;
  std::optional<Generation> finish_draft();
  [[nodiscard]] Generation result() const;

  Decoding decoding_;
  StopRule stop_rule_;
  CheckLimits limits_;
  Precision precision_;
  std::vector<Draft> drafts_;
  std::vector<TokenId> tokens_;  // The given ones, and then the draft's or the generated ones.
  size_t prompt_length_, given_, long_rope_after_;
  int64_t vocabulary_;
  std::vector<Step> steps_;  // One per new token, up to the end of the current step.
  size_t done_ = 0;          // New tokens before the current step.
  TokenCounts counts_;       // Of the tokens before the current step, if a penalty applies.
  size_t draft_ = 0;
  DraftCheck check_;
  std::vector<size_t> repairable_;
  std::vector<Step> repair_;  // What is kept of the first repairable draft.
};

}  // namespace muster::engine
