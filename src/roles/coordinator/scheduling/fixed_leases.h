#pragma once

#include <optional>
#include <string>

#include "roles/coordinator/state/situation.h"

// llama.cpp's rounding depends on the rest of a batch. A machine that computes a whole job on its
// CPU therefore gets one lease at a time, whose items depend only on the job. Its engine's batches,
// and so the values, are then the same in every run.
namespace muster::roles::coordinator {

// Whether the machine's next lease must come from next_fixed_lease(). After a failure it need not.
bool takes_fixed_leases(const Situation& situation, const std::string& machine);

// The first open items in lease order, texts before the others. None while the machine has a lease.
std::optional<Lease> next_fixed_lease(const Situation& situation, const std::string& machine,
                                      Instant now);

}  // namespace muster::roles::coordinator
