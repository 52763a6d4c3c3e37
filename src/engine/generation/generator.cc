#include "engine/generation/generator.h"

#include <utility>

#include "engine/scoring/checked_predictions.h"
#include "engine/scoring/encoder.h"

namespace muster::engine {

void Generator::add(RequestId id, Continuation continuation) {
  waiting_.push_back({id, std::move(continuation)});
}

void Generator::withdraw(int64_t item) {
  const auto is_withdrawn = [&](const Row& row) { return row.id.item == item; };
  std::erase_if(waiting_, is_withdrawn);
  std::erase_if(running_, is_withdrawn);
}

std::vector<Generator::Finished> Generator::step(const std::function<void(int64_t)>& progress) {
  admit();
  const std::vector<Status> statuses = predict([&] { progress(running_.front().id.item); });
  std::vector<Finished> finished;
  std::vector<Row> rest;
  for (size_t index = 0; index < running_.size(); ++index) {
    Row& row = running_[index];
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

// A step takes about one batch of new tokens, so that the caller regains control in time. Counting
// only what a row shares with its predecessor never underestimates the cache that is needed.
void Generator::admit() {
  if (waiting_.empty()) return;
  const auto shared_with_previous = [&](size_t index, const Continuation& next) {
    return index == 0 ? 0 : common_prefix(running_[index - 1].continuation.given(), next.given());
  };
  size_t reserved = 0, new_tokens = 0;
  for (size_t index = 0; index < running_.size(); ++index) {
    const Continuation& row = running_[index].continuation;
    reserved += row.given().size() + row.max_new_tokens() - shared_with_previous(index, row);
    new_tokens += row.outputs();
  }
  while (!waiting_.empty()) {
    const Continuation& next = waiting_.front().continuation;
    const size_t shared = shared_with_previous(running_.size(), next);
    reserved += next.given().size() + next.max_new_tokens() - shared;
    const bool has_room = static_cast<int64_t>(new_tokens) < decoder_->efficient_batch_tokens() &&
                          decoder_->cache_holds(static_cast<int64_t>(running_.size() + 1),
                                                static_cast<int64_t>(reserved));
    if (!has_room && !running_.empty()) return;
    new_tokens += next.given().size() + next.outputs() - shared;
    running_.push_back(std::move(waiting_.front()));
    waiting_.pop_front();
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
