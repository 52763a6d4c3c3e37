#pragma once

#include "wire/pb.h"

namespace muster::roles {

// Whether none of the machine's votes counts: it is quarantined, or an operator has removed it
// without draining it.
[[nodiscard]] inline bool is_distrusted(const pb::MachineRow& machine) {
  return machine.quarantined() || (machine.removed_at_ms() != 0 && machine.drained_at_ms() == 0 &&
                                   !machine.removed_by_owner());
}

}  // namespace muster::roles
