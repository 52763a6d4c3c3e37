#pragma once

#include <string>
#include <vector>

#include "roles/coordinator/state/items.h"
#include "roles/coordinator/state/leases.h"
#include "roles/coordinator/state/machines.h"
#include "wire/lease_id.h"
#include "wire/records/keys.h"

namespace muster::roles::coordinator {

// What a machine is sent when it gets a lease: the terms, signed, and the requests with their
// drafts. Its machine is ready.
pb::Envelope grant_of(const pb::JobKey& key, const LeaseId& id, const Lease& lease,
                      const Machines& machines, const Items& items, const Keys& keys);

// "items 0..24" for a console: a range where it is one. Otherwise "items 9,..,6" has the first and
// the last of the list.
std::string describe(const std::vector<uint32_t>& items);

}  // namespace muster::roles::coordinator
