#pragma once

#include <optional>
#include <set>
#include <string>
#include <vector>

#include "io/engine/engine_group.h"
#include "wire/model/placement.h"

namespace muster::io {

// The placements that a worker tries for one model, and why it has left the earlier ones.
//
// An engine that has failed gets a second attempt if there are spare cards. After a request that
// exceeds the KV cache, each copy gets about twice the room. If such copies fail, the engine
// returns to the smaller ones for good.
class EnginePlan {
 public:
  using Faults = std::vector<EngineGroup::Fault>;

  // The model must pass wire::can_run(). `memory_limit` is --memory, or 0.
  EnginePlan(const pb::Abilities& abilities, const pb::ModelPin& model, uint64_t memory_limit);

  [[nodiscard]] const wire::Placement& current() const { return current_; }
  [[nodiscard]] bool is_last() const { return index_ + 1 == placements_.size(); }
  // As in roles::ModelLoaded.
  [[nodiscard]] bool depends_on_generation() const;
  // Whether the transformers engine gets the cards, although vLLM could run the model if the
  // machine had it.
  [[nodiscard]] bool misses_vllm() const;

  // Moves to the next placement. If none can help, returns the error for the job.
  Status advance(const Faults& faults);
  // As in EngineGroup::Model. `faults` are those of the running group.
  [[nodiscard]] bool can_spread(const std::vector<int>& cards, const Faults& faults) const {
    return !spread(cards, faults).empty();
  }
  // Such as "vllm on GPU 0,1 failed and transformers on GPU 0,1 failed".
  [[nodiscard]] std::string describe_faults() const;

  // Both are empty if nothing went wrong. The job's text has the engines' messages. The status
  // omits them, because they may name a private model.
  struct Fallback {
    std::string for_job, for_status;
  };
  [[nodiscard]] Fallback fallback(const EngineGroup& running) const;

 private:
  using Copies = std::vector<std::vector<int>>;

  [[nodiscard]] const pb::Engine& gpu_offer() const;
  [[nodiscard]] Copies spread(const std::vector<int>& cards, const Faults& faults) const;
  void choose_cards();
  bool try_spare_cards();

  pb::Abilities abilities_;
  pb::ModelPin model_;
  size_t max_copies_;
  std::vector<wire::Placement> placements_;  // One for each engine and kind of device.
  size_t index_ = 0;
  wire::Placement current_;
  std::optional<Copies> before_spreading_;
  bool may_spread_ = true, may_try_spares_ = true;
  std::multiset<int> failed_cards_;
  std::string why_no_gpu_;  // Set if the machine has a GPU, and no placement uses one.
  Faults faults_;
};

}  // namespace muster::io
