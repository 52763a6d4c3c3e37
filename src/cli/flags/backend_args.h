#pragma once

#include "base/result.h"
#include "cli/flags/lm_eval_flags.h"

// Settings of generation that lm-eval's backends take outside --gen_kwargs, or under other keys.
namespace muster::cli {

// Moves `seed` from --model_args and --gen_kwargs to `sampling_seed`. kInvalidArgument: it is no
// seed, or the two disagree.
Status take_sampling_seed(LmEvalFlags& flags);

// Moves `max_gen_toks` from --model_args to `generation_defaults`. With --model vllm, it also adds
// that backend's defaults there, and rewrites the flag to hf.
void take_generation_defaults(LmEvalFlags& flags);

}  // namespace muster::cli
