#pragma once

#include <soci/soci.h>

#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "roles/database.h"

// The tables `run_voters` and `distrusted_machines`: which machines each run relies on, and whose
// votes are revoked (docs/internals/reuse.md). The functions throw what SOCI throws.
namespace muster::io {

// The machines whose votes support the item's answer, in its own run or in the one that it reuses.
std::vector<std::string> supporters_of(const pb::ItemResult& item);

// Records the supporters of the chunk's items. Those that are distrusted now are revoked at once.
void write_voters(soci::session& sql, const roles::SaveItems& save);
// The same for every voter of these open items.
void write_voters(soci::session& sql, const roles::SaveVotes& save);

// Revokes the machine's votes in all runs if it is quarantined, or if an operator removed it
// without draining it. A pardon restores none of them.
void write_trust(soci::session& sql, const pb::MachineRow& machine);

std::set<std::string> revoked_voters(soci::session& sql, const std::string& job, uint32_t run);

struct RunId {
  std::string job;
  uint32_t run = 0;
};
// A run that has ended and whose result does not reflect all of its revoked voters yet.
std::optional<RunId> next_run_to_recount(soci::session& sql);
void set_recounted(soci::session& sql, const RunId& id, bool is_recounted);
// A number that changes whenever a run is recounted.
int64_t recount_revision(soci::session& sql);

}  // namespace muster::io
