#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "wire/pb.h"

namespace muster::results {

// The place of a checkpoint in a training run, as far as its name gives it.
struct CheckpointStep {
  int64_t number = 0;
  std::string unit;  // "step", "iteration" or "epoch".
  std::string
      pattern;  // The name with "*" for each counter. It is equal for one run's checkpoints.
};

// Reads a revision or a folder's name: "step1000", "checkpoint-500", "global_step20",
// "stage1-step1000-tokens5B", "iter_0001000", "epoch=3" or "500". A number without such a word, as
// in "pythia-70m", is not a step.
std::optional<CheckpointStep> find_step(std::string_view name);

// The step of a run's model: from its revision if it has one, else from its folder's name.
std::optional<CheckpointStep> find_step(const pb::JobRow& run);

// The text that find_step() reads.
std::string checkpoint_name(const pb::JobRow& run);

}  // namespace muster::results
