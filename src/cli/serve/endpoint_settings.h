#pragma once

#include <string>
#include <vector>

#include "base/json.h"
#include "base/result.h"
#include "cli/flags/lm_eval_flags.h"
#include "client/job_request.h"

// The steps from the model flags of `muster serve` to the settings of its Python program, which
// python/muster/serve/inputs/settings.py reads.
namespace muster::cli {

struct ServedModelFlags {
  LmEvalFlags lm_eval;                          // The model flags, --gen_kwargs and --device.
  std::vector<std::string> response_templates;  // None, one for all models, or one for each.
  uint32_t seed = 0;
};

struct ServedModel {
  client::RunOptions run;  // Only the model and its options.
  Json settings;           // `ask_arguments` lacks the flags of the job and the pool.
};

// Checks the flags, and prints the notes on them. It contacts nothing.
Result<std::vector<ServedModel>> plan_served_models(const ServedModelFlags& flags);

}  // namespace muster::cli
