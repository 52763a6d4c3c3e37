#pragma once

#include <optional>
#include <string>

#include "base/result.h"
#include "cli/runs/compared_sides.h"
#include "results/comparison/unchecked_tasks.h"

// The tasks that a model's name covers besides those of its selected job. The user did not ask for
// them by name, so no gate fails for lack of one.
namespace muster::cli {

// Removes the tasks that the other side lacks from a model's further jobs, and returns them.
results::UncheckedTasks drop_unshared_tasks(ComparedSide& a, ComparedSide& b);

// If both sides are models, it adds each task in the caller's experiments that both have answered
// on the same questions, and that `a` lacks so far. It records in `unchecked` what stays left out.
// `grading` is as in SideRequest. Errors are those of the stores.
Status add_further_tasks(const std::string& grading, ComparedSide& a, ComparedSide& b,
                         results::UncheckedTasks& unchecked);

}  // namespace muster::cli
