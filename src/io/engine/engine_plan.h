#pragma once

#include <string>
#include <vector>

#include "io/engine/engine_group.h"
#include "wire/model/placement.h"

namespace muster::io {

// The placements that a worker tries for one model, and why it has left the earlier ones.
class EnginePlan {
 public:
  // The model must pass wire::can_run(). `memory_limit` is --memory, or 0.
  EnginePlan(const pb::Abilities& abilities, const pb::ModelPin& model, uint64_t memory_limit);

  [[nodiscard]] const wire::Placement& current() const { return placements_.at(index_); }
  [[nodiscard]] bool is_last() const { return index_ + 1 == placements_.size(); }
  // As in roles::ModelLoaded.
  [[nodiscard]] bool depends_on_generation() const;

  // Moves to the next placement. If none can help, returns the error for the job.
  Status advance(const EngineGroup::Fault& fault);

  // Both are empty if nothing went wrong. The job's text has the engines' messages. The status
  // omits them, because they may name a private model.
  struct Fallback {
    std::string for_job, for_status;
  };
  [[nodiscard]] Fallback fallback(const EngineGroup& running) const;

 private:
  std::vector<wire::Placement> placements_;
  size_t index_ = 0;
  bool reads_every_family_;
  std::string why_no_gpu_;  // Set if the machine has a GPU, and no placement uses one.
  std::vector<EngineGroup::Fault> faults_;
};

}  // namespace muster::io
