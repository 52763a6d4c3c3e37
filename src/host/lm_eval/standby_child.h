#pragma once

#include <optional>
#include <string>

#include "base/child_process.h"
#include "base/file.h"

// A child of lm-eval spends most of a small step on imports. A standby child does them while the
// previous step runs (docs/internals/task-protocol.md#standby). A process has at most one. Both
// functions are thread-safe. `options.arguments` holds only the program.
namespace muster::host {

// Does nothing if there is one already, or if it cannot start. The calling thread must outlive it.
void start_standby_child(ChildOptions options);

// Gives the step to the standby child, if that was started with the same program and variables and
// is waiting. Its output then goes to the file `log` in `folder`.
std::optional<ChildProcess> wake_standby_child(const ChildOptions& options, const std::string& step,
                                               const Path& folder);

}  // namespace muster::host
