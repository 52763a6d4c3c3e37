#pragma once

#include <CLI/CLI.hpp>
#include <string>
#include <vector>

#include "base/json.h"
#include "base/result.h"
#include "cli/jobs/run_plan.h"

// --vary, which makes a sweep of settings (docs/reference/jobs.md).
namespace muster::cli {

// `words` must outlive `command`.
void add_vary_flag(CLI::App& command, std::vector<std::string>& words);

// Every combination of the values in these KEY=VALUE words, as objects of texts. The first has each
// key's first value, and the last key changes fastest. Errors are kInvalidArgument.
Result<std::vector<Json>> list_variants(const std::vector<std::string>& words);

// plan_run() for each variant in turn, or once without --vary. All variants have equally many
// plans.
Result<std::vector<RunPlan>> plan_variants(const RunFlags& flags);

}  // namespace muster::cli
