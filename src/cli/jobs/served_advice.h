#pragma once

#include <string>

#include "base/json.h"
#include "base/result.h"
#include "eval/task_data.h"

namespace muster::cli {

// Why a served model cannot run `task`, which needs log-likelihoods and was read from the benchmark
// file `path` with the flags in `overrides`. For multiple choice, the error has the flags that ask
// for a choice in text. It reads the file again, to check that they show every choice of every row.
Error needs_likelihoods(const eval::TaskData& task, const std::string& path, const Json& overrides);

}  // namespace muster::cli
