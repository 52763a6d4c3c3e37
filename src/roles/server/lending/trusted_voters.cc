#include "roles/server/lending/trusted_voters.h"

#include "roles/server/lending/trust.h"

namespace muster::roles::server {
namespace {

// With those that are lent, they fit into a Lend.
constexpr size_t kMaxEarlierVoters = 4096;

// `by_token` says whether the machine's token is trusted.
bool is_still_trusted(const Situation& pool, const std::string& machine, bool by_token) {
  const pb::MachineRow* row = pool.standings.row_of(machine);
  if (row == nullptr) return by_token;
  if (row->removed_at_ms() != 0 && row->drained_at_ms() == 0 && !row->removed_by_owner())
    return false;
  return row->has_trusted() ? row->trusted() : by_token;
}

}  // namespace

void TrustedVoters::add_to(const Situation& pool, const Start& start, const pb::JobRow& run,
                           pb::Lend& lend) {
  std::erase_if(by_run_,
                [&](const auto& entry) { return !pool.jobs.live().contains(entry.first.job); });
  if (!run.request().trusted_alone()) return;
  const auto [entry, is_new] = by_run_.try_emplace(wire::run_key(run));
  auto& lent = entry->second.lent;
  auto& earlier = entry->second.earlier;
  if (is_new && run.accepted_at_ms() < start.at_ms) {
    for (const pb::Sighting* gone : pool.sightings.voters_since(run.accepted_at_ms())) {
      if (earlier.size() < kMaxEarlierVoters) earlier[gone->machine()] = gone->owner();
    }
  }
  for (const pb::Loan& loan : lend.loans()) {
    if (loan.trusted()) lent.try_emplace(loan.machine());
  }
  // A machine that is back shows its token.
  std::erase_if(earlier, [&](const auto& gone) {
    const bool is_back = pool.nodes.contains(gone.first);
    if (is_back) lent.try_emplace(gone.first);
    return is_back;
  });
  for (auto& [machine, holder] : lent) {
    if (const Nodes::Node* node = pool.nodes.find(machine)) holder = node->holder;
    if (pool.tokens.may_be_here(holder) &&
        is_still_trusted(pool, machine, has_trusted_token(pool, holder)))
      lend.add_trusted_machines(machine);
  }
  if (earlier.empty()) return;
  const std::set<std::string> owners = pool.tokens.trusted_owners(run.accepted_at_ms());
  for (const auto& [machine, owner] : earlier) {
    if (is_still_trusted(pool, machine, owners.contains(owner))) lend.add_trusted_machines(machine);
  }
}

}  // namespace muster::roles::server
