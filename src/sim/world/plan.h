#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "sim/world/acts.h"
#include "sim/world/world.h"

namespace muster::sim {

struct NodePlan {
  std::string name, owner, version = "test";
  pb::RoleFlag flag{};
  ModelClass model_class;
  Duration per_item{}, loading{}, disk_latency{};
  int64_t clock_drift_ppm = 0;
  std::string lie;                                          // Not empty: a liar, for good.
  bool objects_to_model = false, objects_to_items = false;  // Says that they cannot work anywhere.
  bool always_crashes = false;
  uint64_t agreed = 0;  // Items in a row on which it agreed with others before the first job.
  Instant joins{};
  bool trusted = false;  // By the operator, from the start.
  std::optional<Instant> loses_trust;
  bool healthy = false;                      // Of the core that is left in peace in the end.
  std::vector<Act> acts;                     // Not empty: an intruder, until the end.
  bool careful = false;                      // It says nothing that the server would not pass on.
  bool reloads = false;                      // Its engine, after a crash or a stop.
  uint32_t max_texts = 1, memory_texts = 0;  // As in EngineTraits.
  std::string key_of;                        // Another node whose key file was copied to it.
  uint64_t bytes_per_second = 0;             // Of its link, each way; 0: no limit.
  Duration delay{};                          // Of its link, each way.
  bool has_old_runs = false;                 // It is a member of the view from the start.
};

// A run that ended before the pool starts, and whose records are retained.
struct OldRunPlan {
  size_t records = 0, record_bytes = 0;
};

struct JobPlan {
  std::string model;
  std::string researcher;
  std::vector<std::string> tasks;
  int items = 1;  // Of each task.
  uint32_t redundancy = 2, quorum_wait_ms = 30'000;
  Instant submitted{};
  std::optional<Instant> cancelled;
  bool adaptive = false;       // --redundancy auto.
  bool trusted_alone = false;  // --redundancy trusted.
  bool force = false;          // The same request once more when it is over.
  bool nobody_has = false;     // The model: it can only fail.
  // Above 0, the job is open, and has `items` conversations of so many turns.
  int turns = 0;
  Duration poll{milliseconds(250)};  // How often its client looks for replies.
  std::optional<Instant> closed{};   // By its client, whatever is unanswered.
};

enum class FaultKind {
  kKill,     // The process ends; it starts again at `until`, if that is set.
  kWipe,     // The same, and its store is gone.
  kUnplug,   // Silence both ways, for good until healed; the process lives on.
  kCutUp,    // Nothing passes towards the server.
  kCutDown,  // Nothing passes from it.
  kBlip,     // Its line closes and is opened again.
  kPause,    // Stopped like by SIGSTOP.
  kDiskFull,
  kDiskSlow,
  kRot,           // A record on its disk is altered.
  kLyingStore,    // It serves answers that it has altered.
  kDatabaseAway,  // On the server.
  kDatabaseSlow,
  kSecondServer,     // Another server opens the database; this one may change nothing any more.
  kDatabaseUnknown,  // On the server: commits whose outcome is not told.
  kEngineFails,
  kEngineStuck,
  kEngineSlow,
  kModelMissing,
  kCrowdLeaves,  // Half of the workers at once; they come back at once too.
  kSlowLine,     // All that it says and hears takes up to 4 s more.
  kFlap,         // Its line closes every few seconds.
  kDiskHangs,    // A store's: what it is asked is answered when it passes, if it does.
  kDatabaseHangs,
  kHalfDead,       // Its line passes nothing and does not close; a new one would.
  kOlderDatabase,  // The server is started again on a copy of some seconds before.
  kNewDatabase,    // The same, on an empty one.
  kLeave,          // The process is told to end, and does when it may; it starts again at `until`.
  kLenderPauses,   // `muster machine pause`, until the fault passes.
  kStorm,          // Envelopes of the whole pool lost, late, repeated, overtaken.
};
const char* to_string(FaultKind kind);

struct Fault {
  Instant at{};
  Instant until{};  // When it passes.
  FaultKind kind{};
  std::string node;       // Empty for a storm and a crowd.
  bool for_good = false;  // It does not pass: not even when all else is healed.
};

// The rate of the slowest link with which a storage node must work.
constexpr uint64_t kSlowestLink = 16 << 10;

// How much more than a model's noise an honest machine may measure.
constexpr double kMaxHonestClaim = 1.3;

// Everything a seed decides before the first step.
struct Plan {
  uint64_t seed = 0;
  std::vector<NodePlan> nodes;  // The server and the coordinators too.
  std::vector<JobPlan> jobs;
  std::vector<Fault> faults;
  std::vector<OldRunPlan> old_runs;
  bool some_items_crash = false;           // Every honest engine: jobs that have one fail.
  bool some_items_are_impossible = false;  // Every engine refuses them.
  bool no_excuse = false;                  // The one liar there is outvoted: no job may fail.
  double noise = 0;                        // Of the models, as in ModelClass.
  Duration freezing{};                     // Building requests takes up to so much.
  bool take_overs = false;  // Most faults strike coordinators, of which there are two.
  bool has_churn = false;   // See churn.h.
  Duration retain{};        // For which records of runs that are over are kept.
  Weather weather;          // While it hurts; afterwards nothing is lost.
  Instant healed{};         // From here on nothing goes wrong any more.
};

// `only`: the name of a fault, a nature or an act. Then nothing else ails the pool, and that one
// strikes in every seed. Empty: whatever the seed has drawn. "nothing": just that.
Plan draw_plan(uint64_t seed, const std::string& only = "");
// Whether there is a fault, a nature or an act of this name.
bool is_kind(const std::string& name);

// For a person: what was drawn.
std::string describe(const Plan& plan);

}  // namespace muster::sim
