#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "base/result.h"
#include "roles/mail.h"
#include "roles/write_id.h"
#include "wire/model/reuse_scope.h"
#include "wire/pb.h"
#include "wire/visibility.h"

namespace muster::roles {

// What the server may have written to its database: rows, each of which takes the place of the one
// before it.
struct SavePool {
  pb::PoolRow row;
};
struct SaveView {
  pb::View view;
};
struct SaveJob {
  pb::JobRow row;
};
struct SaveMachine {
  pb::MachineRow row;
};
struct SaveSighting {
  pb::Sighting row;
};
struct DropSighting {
  std::string machine;
};
struct SaveReason {
  pb::Reason reason;
};
struct SaveToken {
  pb::TokenRow row;
};
struct DropToken {
  std::string id;
};
// Is added to the chunk of this number, and to its items' marks: kept_items.h.
struct SaveItems {
  std::string job;
  uint32_t run = 0;
  int64_t at_ms = 0;  // Unix time at which it is said.
  pb::ItemChunk chunk;
  wire::ReuseScope reuse;  // Where its answers are kept for later jobs; without a model, nowhere.
};
// Replaces the stored votes on these open items or segments: open_votes.h.
struct SaveVotes {
  std::string job;
  uint32_t run = 0;
  std::vector<pb::OpenVotes> parts;
  wire::ReuseScope reuse;
};
// Changes stored runs of one job, and nothing else of their rows. Applying it again has no effect.
struct ReviseJob {
  struct Owners {
    uint32_t run = 0;
    std::string researcher;  // This and the next replace the row's fields.
    std::vector<pb::Submitter> submitters;
  };
  std::string job;
  std::vector<Owners> owners{};
  std::vector<uint32_t> removed{};  // These runs are erased.
  bool makes_private = false;       // All runs of the job, which are those in `owners`.
  enum class Published : uint8_t { kNothing, kScores, kTexts };
  std::optional<Published> publishes{};  // Replaces what the runs in `owners` had published.
  bool renames =
      false;  // A user has changed the names, so experiments follow. A submission has not.
};
using Change =
    std::variant<SavePool, SaveView, SaveJob, SaveMachine, SaveSighting, DropSighting, SaveReason,
                 SaveToken, DropToken, SaveItems, SaveVotes, ReviseJob, PostMail>;

// All of these, or none.
struct Commit {
  WriteId id = 0;
  std::vector<Change> changes;
};

// What the server may ask its database. Of each job only the latest run is found.
struct FindJobs {
  uint64_t call = 0;
  std::string named;  // Jobs whose names begin so, kMostNamed of them; empty: all, those that were
                      // accepted last first, while kMostFound bytes last.
  std::string machine;      // What it did in them is found, too; empty: of none.
  bool with_items = false;  // What became of the items of the row, where it is one by its name.
  uint32_t run = 0;         // With items: which run it is about; 0: the latest.
  std::string task;         // With items: of this task alone, the chunk that has the item `from`.
  uint32_t from = 0;
  wire::JobViewer viewer;  // Only the jobs that this user may see are found or counted.
  std::string selected{};  // Without `named`: only the jobs that this selects, as in pb::ListJobs.
  // `named` is a whole id, and the job's history is found too.
  enum class History { kNone, kWithLatestRun, kWithAllRuns } history = History::kNone;
  pb::JobRow after{};  // Without `named`: only the runs behind this one, as in pb::ListJobs.
};
constexpr int kMostNamed = 2;              // Enough to tell that a name is not whole.
constexpr size_t kMostFound = 900u << 10;  // Bytes of rows: a message has a MiB.
constexpr int kMostReasons = 100;          // Of a run, and of a machine: the latest.
// What the database remembers of a job id, even after its runs were removed.
struct JobHistory {
  std::string job;
  uint32_t last_run = 0;  // The highest number and epoch of a removed run. They are not used again.
  uint64_t last_epoch = 0;
  bool is_private = false;  // It does not depend on the viewer.
};
struct FoundJobs {
  std::vector<pb::JobRow> rows;
  uint64_t in_all = 0;                         // Jobs of the database, where all were asked for.
  std::vector<pb::Reason> reasons;             // Of the row, where it is one by its name; in order.
  std::vector<pb::Reason> reasons_of_machine;  // By time.
  std::vector<pb::TaskMarks> marks;            // A task each, in order of their names.
  pb::ItemChunk chunk;                         // Of the one task that was asked for.
  JobHistory history{};  // With kWithAllRuns, `rows` has the job's runs in order, abridged.
  // With kWithLatestRun: votes on its model have disagreed in a later run.
  bool may_be_contradicted = false;
};
struct JobsFound {
  uint64_t call = 0;
  Result<FoundJobs> found;
};

}  // namespace muster::roles
