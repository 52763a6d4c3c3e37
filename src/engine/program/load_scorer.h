#pragma once

#include <string>

#include "base/file.h"
#include "base/result.h"
#include "engine/scoring/scorer.h"

namespace muster::engine {

struct LoadedScorer {
  Scorer scorer;
  std::string note;  // What whoever compares its scores should know; empty: nothing.
};

// The scorer of a model directory. The note, such as which of two heads is used, is also printed on
// stderr.
Result<LoadedScorer> load_scorer(const Path& model);

}  // namespace muster::engine
