#include "roles/server/lending/download_turns.h"

#include <algorithm>

#include "base/name_key.h"
#include "roles/server/lending/lending.h"
#include "roles/server/lending/trust.h"

namespace muster::roles::server {

DownloadTurns::DownloadTurns(const Situation& pool) : pool_(pool) {
  for (const auto& [machine, download] : pool.copies.downloads()) {
    if (download.has_turn && pool.loans.job_of(machine) == download.job) count_turn(download.job);
  }
}

void DownloadTurns::count_turn(const std::string& job) {
  ++by_files_[pool_.copies.find(job)->files];
  ++by_researcher_[key_of(pool_.jobs.at(job).row.researcher())];
}

bool DownloadTurns::needs_turn(const std::string& job, const std::string& machine) const {
  const WeightCopies::SharedJob* shared = pool_.copies.find(job);
  return shared != nullptr && !pool_.copies.has_whole(machine, *shared);
}

bool DownloadTurns::admits(const std::string& job, const std::string& machine) {
  if (!needs_turn(job, machine)) return true;
  const pb::JobRow& row = pool_.jobs.at(job).row;
  const WeightCopies::SharedJob& shared = *pool_.copies.find(job);
  const WeightCopies::Files& files = pool_.copies.files_of(shared);
  // The limit may be the machines' own links, so the turns grow with the machines that are at work.
  const size_t turns = std::max(votes_per_item(row), std::min(files.whole_copies / 2, kMaxTurns));
  const size_t of_files = by_files_[shared.files];
  const size_t of_researcher = by_researcher_[key_of(row.researcher())];
  if (of_files >= turns || of_researcher >= std::max(turns, kMaxTurns)) return false;
  if (!shared.helps_within || group_of(job).has_place_for(machine)) return true;
  // Until a download has ended its time is unknown. Machines may also have copies of their own.
  if (!files.download_time && files.is_downloaded && of_files > 0) return false;
  const bool can_help = *shared.helps_within > files.download_time.value_or(Duration());
  return can_help && of_researcher < turns;
}

void DownloadTurns::add(const std::string& job, const std::string& machine) {
  if (pool_.copies.find(job) == nullptr) return;
  if (needs_turn(job, machine)) count_turn(job);
  group_of(job).add(machine);
  ++owners_of(job)[owner_of_machine(machine)];
}

DownloadTurns::Rank DownloadTurns::rank(const std::string& job, const std::string& machine,
                                        const Rng& rng) {
  const WeightCopies::SharedJob& shared = *pool_.copies.find(job);
  const Rng order = rng.fork(pool_.copies.files_of(shared).first_run);
  const std::string owner = owner_of_machine(machine);
  return {pool_.copies.has_stalled(machine, shared), owners_of(job)[owner],
          !is_trusted(pool_, machine, *pool_.nodes.find(machine)), order.fork(owner).next(),
          order.fork(machine).next()};
}

VotingGroup& DownloadTurns::group_of(const std::string& job) {
  return groups_.try_emplace(job, pool_, pool_.jobs.at(job).row).first->second;
}

std::map<std::string, size_t>& DownloadTurns::owners_of(const std::string& job) {
  const auto [owners, is_new] = owners_.try_emplace(job);
  if (is_new) {
    for (const std::string& machine : pool_.loans.lent(job))
      ++owners->second[owner_of_machine(machine)];
  }
  return owners->second;
}

std::string DownloadTurns::owner_of_machine(const std::string& machine) const {
  return voting_owner(pool_, machine, *pool_.nodes.find(machine));
}

size_t machines_due(const Situation& pool, const std::string& job) {
  const size_t claims = pool.loans.claims(job);
  return claims == 0 ? 0 : claims + pool.copies.stalled_machines(job);
}

}  // namespace muster::roles::server
