#include "engine/generation/continuation.h"

#include <algorithm>
#include <cmath>
#include <utility>

#include "engine/generation/choice.h"
#include "engine/scoring/checked_predictions.h"

namespace muster::engine {

Continuation::Continuation(const GenerateRequest& request, std::vector<TokenId> prompt,
                           StopRule stop_rule, const DecoderSpec& spec, double tolerance)
    : decoding_(request.decoding),
      stop_rule_(std::move(stop_rule)),
      drafts_(request.drafts),
      tokens_(std::move(prompt)),
      prompt_length_(tokens_.size()),
      max_length_(prompt_length_ + static_cast<size_t>(request.max_new_tokens) - 1),
      long_rope_after_(static_cast<size_t>(spec.long_rope_after)),
      vocabulary_(spec.vocabulary),
      tolerance_(tolerance) {
  start_draft(0);
}

std::vector<Sequence> Continuation::sequences() const {
  const auto part = [&](size_t first_output, size_t length) {
    return Sequence{.tokens = tokens().first(length),
                    .first_output = static_cast<int64_t>(first_output),
                    .targets = checks_draft()
                                   ? tokens().subspan(first_output + 1, length - first_output)
                                   : std::span<const TokenId>(),
                    .wants_logits = !decoding_.takes_top()};
  };
  const size_t last = tokens_.size() - 1;
  if (!checks_draft()) return {part(last, last + 1)};
  // Generation uses LongRoPE's short frequencies until the sequence outgrows them.
  if (prompt_length_ <= long_rope_after_ && long_rope_after_ < last) {
    return {part(prompt_length_ - 1, long_rope_after_), part(long_rope_after_, last)};
  }
  return {part(prompt_length_ - 1, last)};
}

void Continuation::see(size_t position, const Prediction& prediction,
                       std::span<const float> logits) {
  Step& step = steps_[position + 1 - prompt_length_];
  step = {};
  if (!std::isfinite(prediction.log_sum_exp)) return;
  step = logits.empty() ? take_top(position, prediction) : choose(position, prediction, logits);
  step.is_allowed = step.is_allowed && std::isfinite(step.log_probability);
}

std::optional<Result<Generation>> Continuation::end_step() {
  if (checks_draft()) {
    // A draft can cause an overflow that the model's own text would not, so it is only rejected.
    const auto is_allowed = [](const Step& step) { return step.is_allowed; };
    if (std::all_of(steps_.begin(), steps_.end(), is_allowed)) return result();
    start_draft(draft_ + 1);
    return std::nullopt;
  }
  if (!steps_.back().is_allowed) return Result<Generation>(fail(not_finite_error()));
  tokens_.push_back(steps_.back().token);
  if (stop_rule_.ends(new_tokens(), max_text_bytes_)) return result();
  steps_.emplace_back();
  return std::nullopt;
}

std::span<const TokenId> Continuation::new_tokens() const {
  return tokens().subspan(prompt_length_);
}

// Skips the drafts that can be rejected without the model.
void Continuation::start_draft(size_t first) {
  const auto is_known = [&](TokenId token) { return token >= 0 && token < vocabulary_; };
  tokens_.resize(prompt_length_);
  for (draft_ = first; checks_draft(); ++draft_) {
    const std::vector<TokenId>& draft = drafts_[draft_];
    if (std::all_of(draft.begin(), draft.end(), is_known) && stop_rule_.ends_exactly(draft)) {
      tokens_.insert(tokens_.end(), draft.begin(), draft.end());
      break;
    }
  }
  steps_.assign(std::max<size_t>(1, new_tokens().size()), Step());
}

Continuation::Step Continuation::take_top(size_t position, const Prediction& prediction) const {
  const TokenId token = checks_draft() ? tokens_[position + 1] : prediction.top_token;
  const double logit = checks_draft() ? prediction.target : prediction.top;
  return {.token = token,
          .is_allowed = logit >= static_cast<double>(prediction.top) - tolerance_,
          .is_best = token == prediction.top_token,
          .log_probability = logit - prediction.log_sum_exp};
}

Continuation::Step Continuation::choose(size_t position, const Prediction& prediction,
                                        std::span<const float> logits) const {
  const Choice choice(decoding_, logits, position + 1 - prompt_length_,
                      tokens().first(position + 1), prediction.offset);
  const TokenId best = choice.best();
  const TokenId token = checks_draft() ? tokens_[position + 1] : best;
  const double logit = logits[static_cast<size_t>(token)];
  return {.token = token,
          .is_allowed = token == best || choice.allows(token, tolerance_),
          .is_best = token == best,
          .log_probability = logit - prediction.log_sum_exp};
}

Generation Continuation::result() const {
  const std::span<const TokenId> generated = new_tokens();
  Generation generation{.text = stop_rule_.text(generated),
                        .tokens = {generated.begin(), generated.end()},
                        .draft = checks_draft() ? static_cast<int64_t>(draft_) : -1};
  for (const Step& step : steps_) {
    generation.loglikelihood += step.log_probability;
    generation.is_greedy = generation.is_greedy && step.is_best;
  }
  return generation;
}

}  // namespace muster::engine
