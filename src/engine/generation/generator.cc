#include "engine/generation/generator.h"

#include <algorithm>
#include <span>
#include <utility>

#include "engine/scoring/checked_predictions.h"
#include "engine/scoring/encoder.h"

namespace muster::engine {

void Generator::add(RequestId id, Continuation continuation) {
  std::deque<Row>& queue = continuation.has_drafts() ? checks_ : texts_;
  queue.push_back({id, std::move(continuation)});
}

void Generator::withdraw(int64_t item) {
  const auto is_withdrawn = [&](const Row& row) { return row.id.item == item; };
  std::erase_if(checks_, is_withdrawn);
  std::erase_if(texts_, is_withdrawn);
  std::erase_if(running_, is_withdrawn);
}

std::vector<Generator::Finished> Generator::step(const std::function<void(int64_t)>& progress) {
  admit();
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
  return finished;
}

// The running rows' tokens once they are complete. In lexicographic order, a row shares the most
// with its predecessor.
size_t Generator::reserved_tokens() const {
  std::vector<std::span<const TokenId>> prompts;
  size_t tokens = 0;
  for (const Row& row : running_) {
    prompts.push_back(row.continuation.given());
    tokens += prompts.back().size() + row.continuation.max_new_tokens();
  }
  std::ranges::sort(prompts, std::ranges::lexicographical_compare);
  for (size_t i = 1; i < prompts.size(); ++i) tokens -= common_prefix(prompts[i - 1], prompts[i]);
  return tokens;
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
  int64_t texts = 0;
  size_t new_tokens = 0;
  for (const Row& row : running_) {
    texts += row.continuation.has_drafts() ? 0 : 1;
    new_tokens += row.continuation.outputs();
  }
  const auto has_candidate = [&] {
    return !checks_.empty() || (!texts_.empty() && texts < max_texts_);
  };
  if (!has_candidate()) return;
  for (size_t reserved = reserved_tokens(); has_candidate();) {
    std::deque<Row>& queue = checks_.empty() ? texts_ : checks_;
    const Continuation& next = queue.front().continuation;
    const size_t unshared = next.given().size() - shared_with_running(next);
    reserved += unshared + next.max_new_tokens();
    const bool has_room = static_cast<int64_t>(new_tokens) < decoder_->efficient_batch_tokens() &&
                          decoder_->cache_holds(running() + 1, static_cast<int64_t>(reserved));
    if (!has_room && !running_.empty()) return;
    new_tokens += unshared + next.outputs();
    texts += next.has_drafts() ? 0 : 1;
    running_.push_back(std::move(queue.front()));
    queue.pop_front();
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
