#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <vector>

#include "base/result.h"
#include "engine/generation/generator.h"
#include "engine/program/engine_model.h"
#include "engine/program/requests.h"
#include "engine/scoring/encoder.h"

namespace muster::engine {

struct Item {
  int64_t id = 0;
  std::vector<Request> requests;
};

struct Answer {
  int64_t item = 0;
  Result<std::vector<Response>> responses;  // One per request.
  size_t failed_request = 0;                // The index of the request at fault, after a failure.
  bool is_cut = false;                      // A prompt lost its start to fit the model.
  uint32_t input_hash = 0;                  // Window::hash() of the first request's first window.
};

// Answers items of all kinds, one batch at a time. An answer depends only on its own item, and a
// failing item does not affect the others.
//
// - Items to score are sorted by their text within a lease, which makes common prefixes adjacent. A
//   batch may span leases.
// - When the KV cache is full, the latest texts wait, and later compute what was evicted. The
//   earliest text never waits, so all of them end.
// - A text has the same log-likelihood, bit for bit, whether it was generated or checked as a
//   draft. With LongRoPE, a check is split where the frequencies change.
// - After a result that is not finite, the engine clears the cache and computes each sequence of
//   the batch alone. Only the faulty item fails.
class Scheduler {
 public:
  using Progress = std::function<void(int64_t item)>;

  // `precision` applies to drafts. At most `max_texts` texts are generated at once. The model must
  // outlive the scheduler.
  Scheduler(EngineModel& model, Precision precision, int64_t max_texts);

  // The items go behind earlier ones. Those that generate keep their order, and the others are
  // sorted to make common prefixes adjacent. Their ids must differ from each other and from those
  // of unanswered items.
  void add(std::vector<Item> items);
  void withdraw(int64_t item);
  [[nodiscard]] bool has_work() const { return !waiting_.empty() || !open_.empty(); }
  [[nodiscard]] const Generator& generator() const { return generator_; }

  // Scores one batch and advances the generations by one step. Returns the items that finished.
  // `progress` is called very often, by one thread at a time.
  std::vector<Answer> step(const Progress& progress);

 private:
  struct OpenItem {
    std::vector<Response> responses;
    size_t missing = 0;  // Unfinished windows and generations.
    bool is_cut = false;
    uint32_t input_hash = 0;
  };
  struct Task {
    RequestId id;
    Window window;
  };
  void open(const Item& item, const Progress& progress);
  // Queues the work for a request, and counts it in `item`.
  Status enqueue(RequestId id, const LoglikelihoodRequest& request, OpenItem& item);
  Status enqueue(RequestId id, const RollingRequest& request, OpenItem& item);
  Status enqueue(RequestId id, const GenerateRequest& request, OpenItem& item);
  std::vector<Task> next_batch(const Progress& progress);
  void score_batch(const Progress& progress);
  void record(RequestId id, Result<Response> part);
  void close(Answer answer);
  void drop_work(int64_t item);

  EngineModel* model_;
  Precision precision_;
  Encoder encoder_;
  Generator generator_;
  std::deque<Item> waiting_;  // Not encoded yet.
  std::map<int64_t, OpenItem> open_;
  std::deque<Task> tasks_;
  std::vector<TokenId> last_scored_;  // Its prefixes are probably in the cache.
  std::vector<Answer> answers_;       // Of the current step.
};

}  // namespace muster::engine
