#pragma once

#include "roles/coordinator/results/report.h"
#include "roles/role.h"

namespace muster::roles::coordinator {

// The message that ends the run `key`, with the recent events of `report`. A result that is too
// large for the server is replaced by a failure.
pb::Envelope finish_message(Instant now, const pb::JobKey& key, pb::Finish finish, Report& report);

}  // namespace muster::roles::coordinator
