#include "roles/coordinator/scheduling/fixed_leases.h"

#include <algorithm>
#include <cstddef>

#include "roles/coordinator/scheduling/allocation.h"
#include "wire/bounds.h"

namespace muster::roles::coordinator {

// A GPU's batch is larger than a lease, and an open job's items arrive at any time.
bool takes_fixed_leases(const Situation& s, const std::string& machine) {
  const VoteDemand& demand = s.items.demand();
  if (s.machines.lent().size() != 1 || demand.redundancy() != 1 || s.items.can_grow()) return false;
  const std::string* its_class = s.machines.class_of(machine);
  const bool is_llama_on_cpu = its_class != nullptr &&
                               its_class->starts_with("approximate llama.cpp ") &&
                               its_class->ends_with(" cpu");
  return is_llama_on_cpu && s.machines.find(machine)->failures == 0 &&
         s.machines.speeds.known().at(machine).batch_limit.texts() >= kMostLeaseItems &&
         demand.by_lot().empty() && demand.limited().empty() && demand.check_positions().empty();
}

std::optional<Lease> next_fixed_lease(const Situation& s, const std::string& machine, Instant now) {
  constexpr size_t kMaxFixedGrantBytes = 900U << 10;  // It must fit into an envelope.
  if (!s.leases.of(machine).empty()) return std::nullopt;
  const VoteDemand& demand = s.items.demand();
  Lease lease{.machine = machine,
              .granted = now,
              .deadline = now + Lease::kWithoutProgress,
              .latest = Instant::max(),
              .is_fixed = true};
  size_t grant_bytes = 0;
  for (const uint32_t position :
       demand.text_positions().empty() ? demand.scoring_positions() : demand.text_positions()) {
    const Item& item = s.items.at_position(position);
    if (!has_place(s, machine, item)) continue;
    grant_bytes += item.message_bytes();
    const bool fits = lease.bytes + (item.generates() ? item.text_bytes() : item.bytes) <=
                          Lease::kMaxPromptBytes &&
                      grant_bytes <= kMaxFixedGrantBytes;
    if (!fits && !lease.items.empty()) break;
    lease.add(item);
    if (!fits || lease.items.size() == kMostLeaseItems) break;
  }
  if (lease.items.empty()) return std::nullopt;
  return lease;
}

}  // namespace muster::roles::coordinator
