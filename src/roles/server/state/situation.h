#pragma once

#include "roles/server/state/job_table.h"
#include "roles/server/state/kept_runs.h"
#include "roles/server/state/loans.h"
#include "roles/server/state/nodes.h"
#include "roles/server/state/sightings.h"
#include "roles/server/state/standings.h"
#include "roles/server/state/storage_view.h"
#include "roles/server/state/tokens.h"
#include "roles/server/state/weight_copies.h"

namespace muster::roles::server {

// How things stand in the pool, to be read by what decides or tells and changes nothing. Valid
// while the parts are.
struct Situation {
  const Nodes& nodes;
  const Loans& loans;
  const Standings& standings;
  const StorageView& view;
  const JobTable& jobs;
  const KeptRuns& kept;
  const Sightings& sightings;
  const Tokens& tokens;
  const WeightCopies& copies;
  // The trusted workers of one host count as one owner. Only a pool that starts all its workers
  // itself can believe their hosts.
  bool votes_by_host = false;
};

}  // namespace muster::roles::server
