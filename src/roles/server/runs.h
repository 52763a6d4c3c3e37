#pragma once

#include <cstddef>
#include <optional>
#include <set>
#include <string>

#include "roles/server/item_writes.h"
#include "roles/server/limits.h"
#include "roles/server/notices.h"
#include "roles/server/state/job_table.h"
#include "roles/server/state/kept_runs.h"
#include "roles/server/state/loans.h"
#include "roles/server/state/nodes.h"
#include "roles/server/state/reasons.h"
#include "roles/server/state/sightings.h"
#include "roles/server/state/standings.h"
#include "roles/server/state/start.h"
#include "roles/server/state/storage_view.h"
#include "roles/server/vote_writes.h"
#include "roles/server/watchers.h"

namespace muster::roles::server {

// How each run goes on, from its first row until it is over: who coordinates it, what he says of
// it, and what a committed row means for the other parts. JobTable has the rows.
//
// A run has one coordinator, under an epoch above all before, and is assigned again when that one
// is lost; a job that costs one after the other fails. A coordinator is believed of the runs that
// it has and of no others. What he says to be written is written before he is answered; what he
// says while the row is on its way already is left out, and he says it again.
class Runs {
 public:
  // All of them outlive the object.
  struct Parts {
    Nodes& nodes;
    Loans& loans;
    Standings& standings;
    const StorageView& view;
    JobTable& jobs;
    KeptRuns& kept;
    Sightings& sightings;
    Limits& limits;
    Watchers& watchers;
    Reasons& reasons;
    Notices& notices;
  };
  // `start` outlives it, too.
  Runs(const Start& start, const Parts& parts, WriteIds& ids, std::string pool_secret = "")
      : pool_secret_(std::move(pool_secret)),
        start_(start),
        parts_(parts),
        items_(ids),
        votes_(ids) {}

  // ---- Who coordinates.

  // Records in the runs that an earlier server left that they were interrupted. Called once.
  void note_restart(Instant now, const std::optional<pb::Outage>& outage, Effects& effects);
  // Gives runs that nobody coordinates to somebody, and says so again until he speaks.
  void assign(Instant now, Effects& effects);
  // This process is on a new line.
  void on_coordinator_back(const std::string& machine, const std::string& instance);
  // The line of this process has closed. It may have coordinated nothing.
  void on_coordinator_lost(Instant now, const std::string& machine, const std::string& instance,
                           const std::string& why, Effects& effects);

  // ---- What a coordinator says.

  void on_commit_frozen(Instant now, const std::string& from, const pb::CommitFrozen& commit,
                        Effects& effects);
  void on_commit_items(Instant now, const std::string& from, const pb::CommitItems& commit,
                       Effects& effects);
  void on_commit_votes(Instant now, const std::string& from, const pb::CommitVotes& commit,
                       Effects& effects);
  void on_commit_scores(const std::string& from, const pb::CommitScores& commit, Effects& effects);
  void on_progress(Instant now, const std::string& from, const pb::JobProgress& reported,
                   Effects& effects);
  void on_finish(Instant now, const std::string& from, const pb::Finish& finish, Effects& effects);
  void on_report_charge(Instant now, const std::string& from, const pb::ReportCharge& report,
                        Effects& effects);
  void on_silent_store(Instant now, const std::string& from, const pb::SilentStore& silent,
                       Effects& effects);
  // A store has a seal of a higher epoch than the row, or the coordinator had the run under this
  // one before: this database is older than what was done. Epochs go on above it.
  void on_overtaken(Instant now, const std::string& from, const pb::Overtaken& overtaken,
                    Effects& effects);

  // ---- What is written.

  void keep(Instant now, Effects& effects);
  struct Settled {
    std::string job;
    bool is_for_all = false;  // Every node is to hear of it.
  };
  // What became of a job's row is known, and whoever waited for it is told. None: that is not known
  // yet, or it was no job's row.
  std::optional<Settled> settle(Instant now, const Stored& stored, Effects& effects);
  [[nodiscard]] size_t writing() const {
    return parts_.jobs.writing() + items_.writing() + votes_.writing();
  }

  void check() const { items_.check(); }

 private:
  [[nodiscard]] std::string next_coordinator(Instant now, const JobTable::Job& job) const;
  void assign_to(Instant now, const JobTable::Job& job, const std::string& coordinator,
                 uint64_t epoch, Effects& effects);
  void say_again(Instant now, const JobTable::Job& job, Effects& effects);
  void lose_coordinator(Instant now, const std::string& id, const std::string& instance,
                        const std::string& why, Effects& effects);
  [[nodiscard]] bool on_committed(Instant now, const JobTable::Settled& settled, Effects& effects);
  void on_failed(const JobTable::Settled& settled, const std::string& why, Effects& effects);
  void end_run(Instant now, const pb::JobRow& row, Effects& effects);
  void note_event(Instant now, const pb::JobRow& run, const std::string& machine,
                  const std::string& text, Effects& effects);

  std::string pool_secret_;
  const Start& start_;
  Parts parts_;
  ItemWrites items_;
  VoteWrites votes_;
};

}  // namespace muster::roles::server
