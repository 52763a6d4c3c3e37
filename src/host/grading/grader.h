#pragma once

#include <functional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "eval/answers/reading.h"
#include "host/lm_eval/task_process.h"

// Applies one of muster's scorers, or the user's function, to many responses at once.
namespace muster::host {

struct Sample {
  const eval::answers::Problem* problem = nullptr;
  std::string_view response;
};
// Names a sample in an error, such as "line 7" or "gsm8k, document 3".
using SampleName = std::function<std::string(size_t index)>;

using Readings = std::vector<eval::answers::Reading>;  // One per sample.

// Only kMath starts a process, which is `settings.program`. It fails with kUnsupported and the
// command that installs math-verify if that is missing, and otherwise as TaskProcess::run() does.
Result<Readings> grade_with_scorer(eval::answers::Scorer scorer, std::span<const Sample> samples,
                                   const LmEvalSettings& settings,
                                   const eval::answers::Conventions& conventions = {});

// What grade_with_scorer() would say about a missing math-verify.
Status check_has_scorer(eval::answers::Scorer scorer, const LmEvalSettings& settings);

// `function` is FILE.py:NAME, and must come from the user's own command. It runs in the user's
// Python with all their rights. kFailed names the first sample on which it fails, and the error.
Result<Readings> grade_with_function(const std::string& function, std::span<const Sample> samples,
                                     const SampleName& name_of);

// Loads the function without calling it. kInvalidArgument says why that fails.
Status check_function(const std::string& function);

}  // namespace muster::host
