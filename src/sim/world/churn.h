#pragma once

#include "base/rng.h"
#include "sim/world/plan.h"

// Pools whose workers leave for good, and are replaced by machines with new keys and empty disks.
// Both scenarios prolong the time of the faults, and the first job with it.
namespace muster::sim {

// Every worker lives 20 to 60 s. The coordinator may restart once.
void replace_workers_often(Rng& rng, Plan& plan);

// All workers leave at once, late in the first job. The coordinator or the server may restart
// before others come.
void replace_workers_overnight(Rng& rng, Plan& plan);

}  // namespace muster::sim
