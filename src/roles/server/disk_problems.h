#pragma once

#include <string>

#include "roles/server/state/nodes.h"

namespace muster::roles::server {

// A coordinator sees only that its writes are not answered. This replaces the reason in its report
// if the server knows of a disk that holds the job up. `database_failure` may be empty.
pb::JobProgress with_disk_problem(pb::JobProgress progress, const std::string& database_failure,
                                  const Nodes& nodes, const pb::View& view);

}  // namespace muster::roles::server
