#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "base/time.h"
#include "roles/server/limits.h"
#include "roles/server/state/kept_runs.h"
#include "roles/server/state/local_token.h"
#include "wire/pb.h"
#include "wire/release.h"

namespace muster::roles::server {

constexpr Duration kRetain = seconds(30 * 24 * 3600);

struct ServerOptions {
  uint32_t storage_nodes = 2;  // Members wanted in the storage view.
  std::string version;
  uint32_t min_release = 0;       // Of workers. It can only raise the limit of wire/release.h.
  uint32_t quarantine_after = 3;  // Strikes; 0: never.
  int64_t started_at_ms = 0;      // Unix time.
  Duration retain = kRetain;      // For which records of a run are kept when it is over.
  bool insecure = false;          // No certificates are demanded: nobody is here by a token.
  // Machines that may coordinate without a certificate; none: those that the database knows, or the
  // first that comes.
  std::vector<std::string> coordinators;
  std::vector<LocalToken> local_tokens;
  LimitOptions limits;
  std::string pool_secret;  // See wire/records/record_batch.h. It must be the same after a restart.
  std::vector<std::string> gated_readers{};  // As in pb::PoolRow.
  std::string link_secret{};                 // As in pb::PoolRow.
  // The pool came with one worker. Jobs wait for a second one only after another has joined.
  bool has_own_worker = false;
  std::optional<pb::Outage> outage{};  // The time since the previous server ended, if it is known.
  // The pool serves one command. An earlier server's jobs go on only if they are submitted again.
  bool serves_one_command = false;
  bool votes_by_host = false;  // As in Situation.
};

// What the server had written when it stopped. A new pool starts with nothing.
struct ServerState {
  uint64_t pool_epoch = 0;  // Higher than that of every server before it.
  pb::PoolRow pool;
  pb::View view;
  std::vector<pb::JobRow> live;  // Runs that go on.
  KeptRuns kept;                 // Of jobs whose latest run is over.
  std::vector<pb::MachineRow> machines;
  std::vector<pb::Sighting> sightings;
  std::vector<pb::Reason> reasons;  // Of the runs that go on, each job's in order.
  std::vector<pb::TokenRow> tokens;
  std::vector<CountedRun> counted;         // Accepted within a day.
  std::vector<pb::SetAccount> accounts{};  // Those that are disabled or deleted.
};

}  // namespace muster::roles::server
