#include "roles/server/lending/trusted_voters.h"

#include "roles/server/lending/trust.h"

namespace muster::roles::server {
namespace {

// `holder` is from the machine's last connection.
bool is_still_trusted(const Situation& pool, const std::string& machine, const pb::Holder& holder) {
  if (!pool.tokens.may_be_here(holder)) return false;
  const pb::MachineRow* row = pool.standings.row_of(machine);
  if (row == nullptr) return has_trusted_token(pool, holder);
  if (row->removed_at_ms() != 0 && row->drained_at_ms() == 0 && !row->removed_by_owner())
    return false;
  return row->has_trusted() ? row->trusted() : has_trusted_token(pool, holder);
}

}  // namespace

void TrustedVoters::add_to(const Situation& pool, const pb::JobRow& run, pb::Lend& lend) {
  std::erase_if(by_run_,
                [&](const auto& entry) { return !pool.jobs.live().contains(entry.first.job); });
  if (!run.request().trusted_alone()) return;
  std::map<std::string, pb::Holder>& machines = by_run_[wire::run_key(run)];
  for (const pb::Loan& loan : lend.loans()) {
    if (loan.trusted()) machines.try_emplace(loan.machine());
  }
  for (auto& [machine, holder] : machines) {
    if (const Nodes::Node* node = pool.nodes.find(machine)) holder = node->holder;
    if (is_still_trusted(pool, machine, holder)) lend.add_trusted_machines(machine);
  }
}

}  // namespace muster::roles::server
