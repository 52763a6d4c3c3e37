#pragma once

#include "roles/server/state/situation.h"

namespace muster::roles::server {

// Whether repeating a job returns the result of `run`, its latest run, instead of starting another.
// A result that lacks votes is returned only while the pool has too few machines to improve it.
// One with outdated metrics is returned only while the pool cannot score it again.
[[nodiscard]] bool is_result_sufficient(const Situation& pool, const pb::JobRow& run);

}  // namespace muster::roles::server
