#include "roles/server/lending/trusted_voters.h"

#include <algorithm>

#include "roles/distrust.h"
#include "roles/server/lending/trust.h"

namespace muster::roles::server {
namespace {

// With those that are lent, they fit into a Lend.
constexpr size_t kMaxEarlierVoters = 4096;

// Release 8 stored no role, so its rows stand for no trusted token.
pb::Holder last_holder(const Situation& pool, const std::string& machine) {
  if (const Nodes::Node* node = pool.nodes.find(machine)) return node->holder;
  pb::Holder holder;
  if (const pb::Sighting* seen = pool.sightings.find(machine)) {
    holder.set_role(seen->role());
    holder.set_owner(seen->owner());
    holder.set_token(seen->token());
  }
  return holder;
}

bool may_stand_alone(const Situation& pool, const pb::JobRow& run, const std::string& machine) {
  const auto is_of_run = [&](const pb::Charge& charge) {
    return charge.job() == run.job() && charge.run() == run.run();
  };
  const pb::MachineRow* row = pool.standings.row_of(machine);
  if (row != nullptr && (is_distrusted(*row) || std::ranges::any_of(row->charges(), is_of_run)))
    return false;
  const pb::Holder holder = last_holder(pool, machine);
  return pool.tokens.may_be_here(holder) && is_trusted(pool, machine, holder);
}

}  // namespace

void TrustedVoters::add_to(const Situation& pool, const Start& start, const pb::JobRow& run,
                           pb::Lend& lend) {
  std::erase_if(by_run_,
                [&](const auto& entry) { return !pool.jobs.live().contains(entry.first.job); });
  if (!run.request().trusted_alone()) return;
  const auto [entry, is_new] = by_run_.try_emplace(wire::run_key(run));
  std::set<std::string>& voters = entry->second;
  if (is_new && run.accepted_at_ms() < start.at_ms) {
    for (const pb::Sighting* gone : pool.sightings.voters_since(run.accepted_at_ms())) {
      if (voters.size() < kMaxEarlierVoters) voters.insert(gone->machine());
    }
  }
  for (const pb::Loan& loan : lend.loans()) {
    if (loan.trusted()) voters.insert(loan.machine());
  }
  for (const std::string& machine : voters) {
    if (may_stand_alone(pool, run, machine)) lend.add_trusted_machines(machine);
  }
}

}  // namespace muster::roles::server
