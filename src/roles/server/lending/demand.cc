#include "roles/server/lending/demand.h"

#include <algorithm>

#include "roles/server/lending/lending.h"

namespace muster::roles::server {

pb::Demand worker_demand(const Situation& pool) {
  const bool has_storage = std::ranges::any_of(
      pool.view.view().members(),
      [&](const pb::Member& member) { return pool.nodes.contains(member.machine()); });
  pb::Demand demand;
  for (const std::string& id : pool.jobs.live()) {
    const pb::JobRow& row = pool.jobs.at(id).row;
    // The items of a queued job are not known yet, but it can use one machine per vote.
    const bool is_queued = pool.jobs.at(id).is_queued() && !pool.nodes.coordinators().empty();
    if (row.coordinator().empty() && !is_queued) continue;
    uint64_t wanted = is_queued ? votes_per_item(row) : pool.loans.wants(id);
    // A coordinator asks for workers only after it has read the storage nodes, and a pool that has
    // scaled to zero has none.
    if (wanted == 0 && !has_storage && row.total_items() > 0) {
      const int64_t open = std::max<int64_t>(row.total_items() - row.settled_items(), 1);
      wanted = static_cast<uint64_t>(open) * votes_per_item(row);
    }
    const uint64_t lent = pool.loans.lent(id).size();
    demand.set_wanted(demand.wanted() + wanted);
    demand.set_missing(demand.missing() + wanted - std::min(wanted, lent));
  }
  return demand;
}

}  // namespace muster::roles::server
