#pragma once

#include <cstdint>
#include <functional>
#include <vector>

#include "base/result.h"
#include "io/engine/engine_group.h"

namespace muster::apps::doctor {

// Runs test requests on an engine as a worker would, on each copy of the model at once. The model
// must have one token per byte. Any fault of a copy is an error.
class EngineTrial {
 public:
  struct Agreement {
    double difference = 0, tolerance = 0;  // The largest, in nats per (1 + tokens).
    size_t texts = 0, accepted_texts = 0;
    bool has_same_digest = true;

    [[nodiscard]] bool holds() const {
      return has_same_digest && difference <= tolerance && accepted_texts == texts;
    }
  };

  // `group` outlives the object. `is_stopped` is polled about once a second.
  EngineTrial(io::EngineGroup& group, std::function<bool()> is_stopped)
      : group_(group), is_stopped_(std::move(is_stopped)) {}

  Status load();
  // Compares scores, and has `reference` check sampled texts as a second voter would.
  Result<Agreement> compare_with(EngineTrial& reference);
  // Both are in tokens per second. `texts` is per copy.
  Result<double> scoring_speed();
  Result<double> generation_speed(size_t texts);

 private:
  using Requests = std::vector<pb::ItemRequests>;

  // The answers of the first copy, then those of the second, and so on.
  Result<std::vector<roles::Scores>> ask(const Requests& items);
  Result<double> measure(const std::function<Requests(size_t round)>& items_of);

  io::EngineGroup& group_;
  std::function<bool()> is_stopped_;
  uint64_t next_id_ = 1, next_seed_ = 1;
};

}  // namespace muster::apps::doctor
