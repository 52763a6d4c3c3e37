#include "engine/generation/continuation.h"

#include <algorithm>
#include <cmath>
#include <limits>
#include <utility>

#include "engine/generation/choice.h"
#include "engine/scoring/checked_predictions.h"

namespace muster::engine {
namespace {

constexpr size_t kMaxCheckedPerStep = 1024;
constexpr double kInfiniteSlack = std::numeric_limits<double>::infinity();

}  // namespace

Continuation::Continuation(const GenerateRequest& request, std::vector<TokenId> prompt,
                           StopRule stop_rule, const ModelLimits& spec, Precision precision)
    : decoding_(request.decoding),
      stop_rule_(std::move(stop_rule)),
      limits_(request.check),
      precision_(std::move(precision)),
      drafts_(request.drafts),
      tokens_(std::move(prompt)),
      prompt_length_(tokens_.size()),
      given_(prompt_length_ + request.prefix.size()),
      long_rope_after_(static_cast<size_t>(spec.long_rope_after)),
      vocabulary_(spec.vocabulary) {
  tokens_.insert(tokens_.end(), request.prefix.begin(), request.prefix.end());
  start_draft(0);
}

Sequence Continuation::sequence() const {
  const std::span<const TokenId> all = tokens_;
  const size_t known = given_ + done_;
  return {.tokens = all.first(known + outputs() - 1),
          .first_output = static_cast<int64_t>(known) - 1,
          .targets = all.subspan(known, checks_draft() ? outputs() : 0),
          .wants_logits = !decoding_.takes_top(),
          .may_grow = true,
          .may_restart = known == prompt_length_ && decoding_.temperature != 0};
}

void Continuation::see(size_t output, const Prediction& prediction, std::span<const float> logits) {
  const size_t index = done_ + output;
  Step& step = steps_[index];
  step = {.slack = kInfiniteSlack};
  if (!std::isfinite(prediction.log_sum_exp)) return;
  step = logits.empty() ? take_top(index, prediction) : choose(index, prediction, logits);
  if (!std::isfinite(step.log_probability)) step.slack = kInfiniteSlack;
}

std::optional<Result<Generation>> Continuation::end_step() {
  if (checks_draft()) {
    // A draft can cause an overflow that the model's own text would not, so it is only refuted.
    for (const Step& step : std::span(steps_).subspan(done_)) check_.add(step.slack);
    if (check_.is_decided()) return finish_draft();
  } else {
    if (steps_.back().slack != 0) return Result<Generation>(fail(not_finite_error()));
    tokens_.push_back(steps_.back().token);
    if (stop_rule_.append(tokens_.back())) return result();
  }
  if (decoding_.has_penalty()) {
    counts_.add_generated(std::span(tokens_).subspan(given_ + done_, outputs()));
  }
  plan_step();
  return std::nullopt;
}

// Skips the drafts that can be refuted without the model. After the last one, starts the repair.
void Continuation::start_draft(size_t first) {
  const auto is_known = [&](TokenId token) { return token >= 0 && token < vocabulary_; };
  const auto is_plausible = [&](const std::vector<TokenId>& draft) {
    return std::all_of(draft.begin(), draft.end(), is_known) && stop_rule_.ends_exactly(draft);
  };
  draft_ = first;
  while (checks_draft() && !is_plausible(drafts_[draft_].tokens)) ++draft_;
  restart(checks_draft() ? std::vector<Step>() : repair_);
  if (checks_draft()) {
    const Draft& draft = drafts_[draft_];
    const bool is_exact = draft.numeric_class == precision_.numeric_class &&
                          !draft.numeric_class.starts_with("approximate");
    check_ = DraftCheck(limits_, draft.tokens.size(), is_exact);
    tokens_.insert(tokens_.end(), draft.tokens.begin(), draft.tokens.end());
  }
  plan_step();
}

void Continuation::restart(std::vector<Step> kept) {
  steps_ = std::move(kept);
  tokens_.resize(given_);
  for (const Step& step : steps_) {
    tokens_.push_back(step.token);
    stop_rule_.append(step.token);
  }
  if (!decoding_.has_penalty()) return;
  counts_ = TokenCounts(std::span(tokens_).first(prompt_length_));
  counts_.add_generated(std::span(tokens_).subspan(prompt_length_));
}

void Continuation::plan_step() {
  done_ = steps_.size();
  const size_t known = given_ + done_;
  size_t count = std::clamp<size_t>(tokens_.size() - known, 1, kMaxCheckedPerStep);
  // Generation uses LongRoPE's short frequencies until the sequence outgrows them.
  if (known <= long_rope_after_) count = std::min(count, long_rope_after_ + 1 - known);
  steps_.resize(done_ + count);
}

Continuation::Step Continuation::take_top(size_t index, const Prediction& prediction) const {
  const TokenId token = checks_draft() ? tokens_[given_ + index] : prediction.top_token;
  const double logit = checks_draft() ? prediction.target : prediction.top;
  const auto allows = [&](double share) {
    return logit >= double{prediction.top} - share * precision_.tolerance;
  };
  return {.token = token,
          .slack = token == prediction.top_token ? 0 : relative_slack(allows, limits_),
          .log_probability = logit - prediction.log_sum_exp};
}

Continuation::Step Continuation::choose(size_t index, const Prediction& prediction,
                                        std::span<const float> logits) const {
  TokenCounts counts = counts_;
  if (decoding_.has_penalty()) {
    counts.add_generated(std::span(tokens_).subspan(given_ + done_, index - done_));
  }
  Choice choice(decoding_, logits, given_ + index - prompt_length_, counts, prediction.offset);
  const TokenId best = choice.best();
  const TokenId token = checks_draft() ? tokens_[given_ + index] : best;
  const auto allows = [&](double share) {
    return choice.allows(token, share * precision_.tolerance);
  };
  return {.token = token,
          .slack = token == best ? 0 : relative_slack(allows, limits_),
          .log_probability = double{logits[static_cast<size_t>(token)]} - prediction.log_sum_exp};
}

std::optional<Generation> Continuation::finish_draft() {
  if (!check_.is_refuted()) {
    if (!check_.needs_repair()) {
      for (const Step& step : steps_) stop_rule_.append(step.token);
      return result();
    }
    steps_.resize(check_.kept());
    if (repairable_.empty()) repair_ = steps_;
    repairable_.push_back(draft_);
  }
  start_draft(draft_ + 1);
  return std::nullopt;
}

Generation Continuation::result() const {
  Generation generation = stop_rule_.result();
  generation.draft = checks_draft() ? static_cast<int64_t>(draft_) : -1;
  generation.repairable = repairable_;
  for (const Step& step : steps_) {
    generation.logprobs.push_back(step.log_probability);
    generation.loglikelihood += step.log_probability;
    generation.is_greedy = generation.is_greedy && step.slack == 0;
  }
  return generation;
}

}  // namespace muster::engine
