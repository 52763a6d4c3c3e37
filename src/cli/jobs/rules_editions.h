#pragma once

#include <functional>
#include <string>

#include "base/result.h"
#include "cli/jobs/compared_runs.h"

namespace muster::cli {

// If different editions of the rules have scored the runs, this scores their stored answers by the
// current one, in memory. A task for which that fails keeps its score, so a comparison refuses it.
// `on_note` receives what was done, and each failure. The only error is an interruption.
Status align_rules_editions(ComparedRuns& runs,
                            const std::function<void(const std::string&)>& on_note);

}  // namespace muster::cli
