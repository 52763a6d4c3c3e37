#include "engine/generation/generator.h"

#include <algorithm>
#include <span>
#include <utility>

#include "engine/scoring/checked_predictions.h"
#include "engine/scoring/encoder.h"

namespace muster::engine {
namespace {

// The room that a row must have to grow into before another one joins. Rows therefore grow by half
// between an admission and the next suspension, which bounds the tokens that are computed again.
int64_t growth_room(const Continuation& row) {
  constexpr size_t kMinGrowthTokens = 256;
  return static_cast<int64_t>(
      std::min(row.max_length() - row.length(), std::max(kMinGrowthTokens, row.length() / 2)));
}

}  // namespace

void Generator::add(RequestId id, Continuation continuation) {
  std::deque<Row>& queue = queue_for(continuation);
  queue.push_back({id, std::move(continuation)});
}

void Generator::withdraw(int64_t item) {
  const auto is_withdrawn = [&](const Row& row) { return row.id.item == item; };
  std::erase_if(checks_, is_withdrawn);
  std::erase_if(texts_, is_withdrawn);
  if (std::erase_if(running_, is_withdrawn) > 0) shared_tokens_.reset();
}

std::vector<Generator::Finished> Generator::step(const std::function<void(int64_t)>& progress) {
  suspend_until_all_fit();
  admit();
  decoder_->expect_texts(running(), running_tokens());
  const std::vector<Status> statuses = predict([&] { progress(running_.front().id.item); });
  std::vector<Finished> finished;
  std::vector<Row> rest;
  for (size_t index = 0; index < running_.size(); ++index) {
    Row& row = running_[index];
    if (statuses[index] && !row.continuation.checks_draft()) ++generated_tokens_;
    if (!statuses[index]) {
      finished.push_back({row.id, fail(statuses[index].error())});
    } else if (auto outcome = row.continuation.end_step()) {
      finished.push_back({row.id, *std::move(outcome)});
    } else {
      rest.push_back(std::move(row));
    }
  }
  running_ = std::move(rest);
  if (!finished.empty()) shared_tokens_.reset();
  if (running_.empty()) decoder_->expect_texts(0, 0);
  return finished;
}

std::deque<Generator::Row>& Generator::queue_for(const Continuation& continuation) {
  return continuation.has_drafts() ? checks_ : texts_;
}

// In lexicographic order, a row shares the most with its predecessor.
int64_t Generator::running_tokens() {
  if (!shared_tokens_) {
    std::vector<std::span<const TokenId>> prompts;
    for (const Row& row : running_) prompts.push_back(row.continuation.given());
    std::ranges::sort(prompts, std::ranges::lexicographical_compare);
    shared_tokens_ = 0;
    for (size_t i = 1; i < prompts.size(); ++i)
      *shared_tokens_ += common_prefix(prompts[i - 1], prompts[i]);
  }
  size_t tokens = 0;
  for (const Row& row : running_) tokens += row.continuation.length();
  return static_cast<int64_t>(tokens - *shared_tokens_);
}

void Generator::suspend_until_all_fit() {
  while (running() > 1 && !decoder_->cache_holds(running(), running_tokens())) {
    std::deque<Row>& queue = queue_for(running_.back().continuation);
    queue.push_front(std::move(running_.back()));
    running_.pop_back();
    shared_tokens_.reset();
  }
}

size_t Generator::shared_with_running(const Continuation& next) const {
  size_t shared = 0;
  for (const Row& row : running_) {
    shared = std::max(shared, common_prefix(row.continuation.given(), next.given()));
  }
  return shared;
}

// A step takes about one batch of new tokens, so that the caller regains control in time.
void Generator::admit() {
  int64_t texts = 0, reserved = 0;
  size_t new_tokens = 0;
  for (const Row& row : running_) {
    texts += row.continuation.has_drafts() ? 0 : 1;
    new_tokens += row.continuation.outputs();
    reserved += growth_room(row.continuation);
  }
  const auto has_candidate = [&] {
    return !checks_.empty() || (!texts_.empty() && texts < max_texts_);
  };
  for (reserved += running_tokens(); has_candidate();) {
    std::deque<Row>& queue = checks_.empty() ? texts_ : checks_;
    const Continuation& next = queue.front().continuation;
    const size_t unshared = next.length() - shared_with_running(next);
    reserved += static_cast<int64_t>(unshared) + growth_room(next);
    const bool has_room = static_cast<int64_t>(new_tokens) < decoder_->efficient_batch_tokens() &&
                          decoder_->cache_holds(running() + 1, reserved);
    if (!has_room && !running_.empty()) return;
    const size_t uncached = next.length() - decoder_->cached_tokens(next.sequence());
    new_tokens += std::max(std::min(unshared, uncached), next.outputs());
    texts += next.has_drafts() ? 0 : 1;
    running_.push_back(std::move(queue.front()));
    queue.pop_front();
    shared_tokens_.reset();
  }
}

std::vector<Status> Generator::predict(const std::function<void()>& progress) {
  std::vector<Sequence> sequences;
  sequences.reserve(running_.size());
  for (const Row& row : running_) sequences.push_back(row.continuation.sequence());
  const auto see = [&](size_t sequence, size_t output, const Prediction& prediction,
                       std::span<const float> logits) {
    running_[sequence].continuation.see(output, prediction, logits);
  };
  const auto results = predict_isolating_faults(*decoder_, sequences, {progress, see});
  std::vector<Status> statuses(running_.size());
  for (size_t sequence = 0; sequence < results.size(); ++sequence) {
    const Predictions& predictions = results[sequence];
    if (!predictions) {
      statuses[sequence] = fail(predictions.error());
    } else if (!sequences[sequence].wants_logits) {
      for (size_t output = 0; output < predictions->size(); ++output) {
        see(sequence, output, (*predictions)[output], {});
      }
    }
  }
  return statuses;
}

}  // namespace muster::engine
