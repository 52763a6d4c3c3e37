#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <utility>

namespace muster::roles {

// Something that has happened once, for whoever watches over this process in numbers. Nothing is
// decided by it.
struct Count {
  // Stands for every task of an upload, whose names are the submitter's.
  static constexpr const char* kUploadedTask = "uploaded";

  enum class What {
    kLeaseGranted,   // By a coordinator; one that goes on from an earlier epoch is not granted.
    kLeaseExpired,   // `of`: "no_progress", "too_slow", "machine_gone".
    kItemSettled,    // `of`: its task; one that was settled under an earlier epoch is not.
    kVoteDisagreed,  // With the value of its item.
    kCommitOutcome,  // `of`: "done", "failed", "unknown".
    kJobEnded,       // `of`: "done", "failed", "cancelled".
    kMailSent,       // An attempt. `of`: "accepted", "refused", "not_now", "away".
  } what;
  std::string of;  // Which kind of it, of a few that the program knows; empty: there are none.
};

// How many of each there are now.
struct Gauges {
  // Of the server. Machines that are connected: what they may be used for (wire/role_flag.h), and
  // how they are: "quarantined", "lent", "storage" (and not lent) or "idle"; a coordinator is
  // "coordinator".
  std::map<std::pair<std::string, std::string>, uint64_t> machines;
  // Of the server. Jobs that go on: "assigned" to a coordinator or "waiting" for one.
  std::map<std::string, uint64_t> jobs;
  uint64_t wanted_workers = 0;  // Of the server; see server/lending/demand.h.
  bool is_busy = false;  // Of a worker: it has items to score, or is loading its job's model.
  uint64_t answers = 0;  // Of a worker, since it started.
  // Of a worker: as in pb::EngineLoad, and how many texts the batches of its engines can hold.
  uint64_t generated_tokens = 0, running_texts = 0, max_texts = 0;
  // Of the server: the sums of pb::Activity over the live jobs, and those jobs by phase.
  double pool_tokens_per_second = 0;
  uint64_t pool_running_texts = 0, pool_max_texts = 0;
  std::map<std::string, uint64_t> job_phases;
  // Of the server: wire::Progress over the live jobs. The counts and the rate are sums.
  std::map<std::string, uint64_t> pool_items;               // "total", "answered" and "settled".
  double pool_items_per_second = 0, pool_seconds_left = 0;  // The latter of the longest job.
};

}  // namespace muster::roles
