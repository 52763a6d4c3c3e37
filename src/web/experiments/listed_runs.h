#pragma once

#include <cstddef>
#include <optional>

#include "base/result.h"
#include "io/database/jobs/archive.h"
#include "muster/v1/pages.pb.h"
#include "wire/visibility.h"

// Reads the runs that an experiment lists.
namespace muster::web {

// None if it is missing, or if the viewer may not see it. A local run may have another number by
// now.
Result<std::optional<pb::JobRow>> find_listed_run(io::Archive& archive,
                                                  const pb::ExperimentRun& listed,
                                                  const wire::JobViewer& viewer);

// Puts the baseline first, and keeps the latest entries that have `max_runs` runs together with
// it. Returns whether those are all.
bool keep_readable_entries(pb::Experiment& experiment, size_t max_runs);

}  // namespace muster::web
