#pragma once

#include <string>

#include "base/file.h"
#include "base/result.h"
#include "engine/program/device.h"
#include "engine/scoring/scorer.h"

namespace muster::engine {

struct LoadedScorer {
  Scorer scorer;
  std::string note;  // What whoever compares its scores should know; empty: nothing.
};

// The scorer of a model directory. The note, such as which of two heads is used, is said on stderr,
// too; so is which GPU computes, or why one that is there does not. Where kCuda is asked for that
// is an error, kFailed: this machine's fault and not the model's.
Result<LoadedScorer> load_scorer(const Path& model, Device device);

}  // namespace muster::engine
