#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "base/json.h"
#include "base/result.h"
#include "client/job_request.h"

// lm-eval's flags that change the requests of a task. Each function returns the notes for the user,
// and expects `run.tasks` and `run.num_fewshot` to be set.
namespace muster::cli {

// --seed has one value for all four of lm-eval's generators, or three or four values. The third
// (PyTorch's) becomes the sampling seed and the fourth the few-shot seed. Call it after
// apply_gen_kwargs(). kUnsupported: a seed that matters is None or out of range.
Result<std::vector<std::string>> apply_seed(const std::string& text, client::RunOptions& run);

// The key `seed`, if a task may sample. Call it after apply_seed(). kInvalidArgument: they
// disagree.
Status apply_sampling_seed(uint32_t seed, client::RunOptions& run);

// --gen_kwargs, as KEY=VALUE pairs or a JSON object. If no task generates text, it gets a note.
// kUnsupported names a setting that the pool cannot apply. `defaults` is null, or as in
// eval/generation_defaults.h.
Result<std::vector<std::string>> apply_gen_kwargs(const std::vector<std::string>& words,
                                                  client::RunOptions& run,
                                                  const Json& defaults = {});

// --metadata, in the same forms, for a job whose tasks lm-eval builds. Python's lists, tuples and
// dictionaries become JSON. kInvalidArgument: it is malformed or has a token.
Status apply_metadata(const std::vector<std::string>& words, client::RunOptions& run);

}  // namespace muster::cli
