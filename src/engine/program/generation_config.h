#pragma once

#include <vector>

#include "base/file.h"
#include "base/result.h"
#include "engine/model/prediction.h"

namespace muster::engine {

// The settings of a model that change greedy generation in lm-eval.
struct GenerationConfig {
  std::vector<TokenId> end_tokens;
  double repetition_penalty = 1;
};

// Reads generation_config.json, or config.json if there is none. kUnsupported names a setting that
// changes greedy generation and that only the transformers engine implements.
Result<GenerationConfig> read_generation_config(const Path& model);

}  // namespace muster::engine
