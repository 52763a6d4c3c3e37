#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <vector>

#include "base/result.h"
#include "engine/generation/continuation.h"
#include "engine/model/decoder.h"

namespace muster::engine {

// Identifies a request within an item.
struct RequestId {
  int64_t item = 0;
  size_t request = 0;
};

// Continuous batching: each step advances all running continuations in one call of the model.
// Waiting ones join in order as soon as the KV cache has room for them.
class Generator {
 public:
  struct Finished {
    RequestId id;
    Result<Generation> outcome;
  };

  explicit Generator(Decoder& decoder) : decoder_(&decoder) {}

  void add(RequestId id, Continuation continuation);
  void withdraw(int64_t item);
  [[nodiscard]] bool has_work() const { return !running_.empty() || !waiting_.empty(); }

  // `progress` receives the item of a running continuation.
  std::vector<Finished> step(const std::function<void(int64_t item)>& progress);

 private:
  struct Row {
    RequestId id;
    Continuation continuation;
  };
  void admit();
  // The status of each running row.
  std::vector<Status> predict(const std::function<void()>& progress);

  Decoder* decoder_;
  std::deque<Row> waiting_;
  std::vector<Row> running_;
};

}  // namespace muster::engine
