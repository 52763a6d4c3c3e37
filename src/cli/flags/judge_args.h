#pragma once

#include <string>
#include <vector>

#include "base/result.h"
#include "client/judge.h"

namespace muster::cli {

// Reads the words that follow --judge_args, which has the keys of --model_args and --gen_kwargs in
// their forms. It prints their notes. kUnsupported: as for those flags.
Result<client::JudgeOptions> parse_judge_args(const std::vector<std::string>& words);

}  // namespace muster::cli
