#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <tuple>

#include "base/rng.h"
#include "roles/server/lending/voting_group.h"
#include "roles/server/state/situation.h"

namespace muster::roles::server {

// Decides which machines may be lent to a job with shared weights. All downloads share the server's
// uplink, so each further one delays the others, and with them the job's first answers.
//
// A machine that has the weights is always welcome. Any other needs a turn, and must either fill a
// place in the job's VotingGroup or be able to finish its download before the job ends.
//
// The object is a snapshot for one decision. Building it costs a pass over the downloads.
//
// A set of files has one turn per vote, or one for every two whole copies, up to kMaxTurns. To
// predict a download, the server takes the shortest one so far, and the coordinator reports the
// job's time left. A download loses its turn after 15 s without a chunk, or below 256 KiB/s. It
// continues, and another machine starts beside it.
//
// The order is random by owner, and seeded with the pool's secret. Colluders are therefore paired
// as often as when all machines work, but for a whole short job instead of single items.
class DownloadTurns {
 public:
  // The server serves 64 chunks at once, and a download asks for up to 6.
  static constexpr size_t kMaxTurns = 8;

  // `pool` outlives the object.
  explicit DownloadTurns(const Situation& pool);

  // These take a connected machine and a live job, which need not share weights.
  [[nodiscard]] bool needs_turn(const std::string& job, const std::string& machine) const;
  [[nodiscard]] bool admits(const std::string& job, const std::string& machine);
  // The machine will be lent to the job.
  void add(const std::string& job, const std::string& machine);

  // The machine with the lowest rank gets the next turn of a job with shared weights. Owners take
  // turns, in an order that depends only on `rng` and the first run that needed the files. An owner
  // therefore gains nothing from more machines, or from connecting first or again. Trusted machines
  // come first, and those that have stalled last.
  using Rank = std::tuple<bool, size_t, bool, uint64_t, uint64_t>;
  [[nodiscard]] Rank rank(const std::string& job, const std::string& machine, const Rng& rng);

 private:
  VotingGroup& group_of(const std::string& job);
  std::map<std::string, size_t>& owners_of(const std::string& job);
  [[nodiscard]] std::string owner_of_machine(const std::string& machine) const;
  void count_turn(const std::string& job);

  const Situation& pool_;
  std::map<std::string, size_t> by_files_, by_researcher_;       // The turns that are taken.
  std::map<std::string, VotingGroup> groups_;                    // By job.
  std::map<std::string, std::map<std::string, size_t>> owners_;  // By job: each one's machines.
};

// How many machines the job may have. One whose download has stalled takes nobody's place.
[[nodiscard]] size_t machines_due(const Situation& pool, const std::string& job);

}  // namespace muster::roles::server
