#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <optional>
#include <vector>

#include "base/result.h"
#include "engine/generation/continuation.h"
#include "engine/model/predictor.h"

namespace muster::engine {

// Identifies a request within an item.
struct RequestId {
  int64_t item = 0;
  size_t request = 0;
};

// Continuous batching: each step advances all running continuations in one call of the model.
// Waiting ones join in order as soon as the KV cache has room for them. Checks, which are those
// with drafts, join ahead of new texts and do not count towards `max_texts`.
//
// A continuation takes room as it grows. When the cache is full, the latest ones wait again, and
// later continue where they stopped. The earliest one always runs, so all of them end.
class Generator {
 public:
  struct Finished {
    RequestId id;
    Result<Generation> outcome;
  };

  Generator(Predictor& decoder, int64_t max_texts) : decoder_(&decoder), max_texts_(max_texts) {}

  void add(RequestId id, Continuation continuation);
  void withdraw(int64_t item);
  [[nodiscard]] bool has_work() const { return !running_.empty() || has_waiting(); }
  // Texts and checks. It does not change while a step calls `progress`.
  [[nodiscard]] int64_t running() const { return std::ssize(running_); }
  // The tokens of drafts do not count.
  [[nodiscard]] int64_t generated_tokens() const { return generated_tokens_; }

  // `progress` receives the item of a running continuation.
  std::vector<Finished> step(const std::function<void(int64_t item)>& progress);

 private:
  struct Row {
    RequestId id;
    Continuation continuation;
  };
  [[nodiscard]] bool has_waiting() const { return !checks_.empty() || !texts_.empty(); }
  std::deque<Row>& queue_for(const Continuation& continuation);
  // The distinct tokens of the running rows after the next step.
  int64_t running_tokens();
  void suspend_until_all_fit();
  [[nodiscard]] size_t shared_with_running(const Continuation& next) const;
  void admit();
  // The status of each running row.
  std::vector<Status> predict(const std::function<void()>& progress);

  Predictor* decoder_;
  int64_t max_texts_, generated_tokens_ = 0;
  std::deque<Row> checks_, texts_;       // Those that wait.
  std::vector<Row> running_;             // In the order in which they joined.
  std::optional<size_t> shared_tokens_;  // What their common prompts save. Reset when they change.
};

}  // namespace muster::engine
