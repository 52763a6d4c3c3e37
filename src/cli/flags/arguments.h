#pragma once

#include <string>
#include <vector>

namespace muster::cli {

inline constexpr char kHarnessFlag[] = "--harness";  // Hidden, of `muster serve`.

// Rewrites the program's arguments (without its own name) into the spelling that the parser knows:
//
//   --num-fewshot          becomes --num_fewshot, in every command
//   help token             becomes token --help
//   run --task x           becomes run --tasks x: lm-eval's flags may be abbreviated
//   run gpt2               becomes run --llm_name gpt2
//   run --grading lm_eval  becomes run --verdict lm_eval
//   --model hf --tasks x   gets `run` in front, as in lm-eval's form without a command
//   --slurm 2 -- -p gpu    becomes --slurm 2 --sbatch_arg=-p --sbatch_arg=gpu
//   serve -- sh -e         becomes serve --harness=["sh","-e"], which the parser leaves as it is
std::vector<std::string> canonical_arguments(std::vector<std::string> words);

// One --sbatch_arg for each argument.
std::vector<std::string> as_sbatch_flags(const std::vector<std::string>& args);

}  // namespace muster::cli
