#pragma once

#include <string>

#include "roles/role.h"
#include "roles/server/calls.h"
#include "roles/server/lending/lender.h"
#include "roles/server/limits.h"
#include "roles/server/notices.h"
#include "roles/server/open_jobs.h"
#include "roles/server/runs.h"
#include "roles/server/server_state.h"
#include "roles/server/state/coordinators.h"
#include "roles/server/state/job_table.h"
#include "roles/server/state/kept_runs.h"
#include "roles/server/state/list_changes.h"
#include "roles/server/state/loans.h"
#include "roles/server/state/nodes.h"
#include "roles/server/state/reasons.h"
#include "roles/server/state/revisions.h"
#include "roles/server/state/sightings.h"
#include "roles/server/state/situation.h"
#include "roles/server/state/standings.h"
#include "roles/server/state/start.h"
#include "roles/server/state/storage_view.h"
#include "roles/server/state/tokens.h"
#include "roles/server/state/write_ids.h"
#include "roles/server/watchers.h"

namespace muster::roles::server {

// Knows who is in the pool and who does what: admits nodes, hears heartbeats, keeps the storage
// view at its count, accepts jobs, gives each to a coordinator, lends it workers, and commits how
// it ends. Every fact that must survive is written first (SaveView, SaveJob) and acted on when it
// is durable; what is only in memory is told again by the nodes when they reconnect.
//
// Each part keeps the promises that its own header makes. What people ask is answered by Calls,
// what coordinators say of their jobs is taken by Runs, and Lender says which machines work for
// whom; here stands who hears what, and what the news of a machine means for all of them.
//
// Believes of machines only what it sees itself. Whoever says what he may not is noted; ten times
// in a minute cost him his line, and he is lent no more until pardoned.
//
// Every step costs what the nodes and the jobs that go on ask for, not what there ever was. What is
// over is in the database alone.
//
// Invariants, over several parts: a machine that is quarantined is lent to no job; a job that is
// over has no machine, and nobody watches it.
class Server final : public Role {
 public:
  Server(ServerOptions options, ServerState state, Instant started);

  [[nodiscard]] Effects step(Instant now, const Event& event) override;
  [[nodiscard]] size_t pending() const override;
  void measure(Gauges& gauges) const override;
  void check() const override;

 private:
  // ---- Who hears what.

  void on_message(Instant now, const pb::Envelope& envelope, Effects& effects);
  void on_node_message(Instant now, const pb::Envelope& envelope, Effects& effects);
  void on_stored(Instant now, const Stored& stored, Effects& effects);
  void on_machine_stored(Instant now, const Standings::Settled& settled, Effects& effects);
  void on_revised(Instant now, const Revisions::Settled& settled, Effects& effects);
  void on_clock_set(Instant now, int64_t now_ms);
  void advance_queue(Instant now, Effects& effects);
  void update_places(Instant now, Effects& effects);
  void tell_by_mail(Instant now, Effects& effects);

  // ---- Who is there, and goes.

  void on_joined(Instant now, const NodeJoined& joined, Effects& effects);
  void on_left(Instant now, const std::string& machine, const std::string& why, Effects& effects);
  void on_leaving(Instant now, const std::string& machine, Effects& effects);
  void begin_leaving(Instant now, const std::string& machine, Effects& effects);
  [[nodiscard]] bool holds_nothing(Instant now, const std::string& machine);
  void end_drains(Instant now, Effects& effects);
  void on_revoked(Instant now, const std::string& token, Effects& effects);
  void let_go(Instant now, const std::string& machine, const Error& why, Effects& effects);
  void send_away(Instant now, const std::string& machine, const Error& why, Effects& effects);

  // ---- How they behave.

  void on_store_state(Instant now, const std::string& machine, const pb::StoreState& state,
                      Effects& effects);
  void on_misspoken(Instant now, const Misspoken& said, Effects& effects);
  void on_refusals(Instant now, const std::string& from, const pb::Refusals& refusals,
                   Effects& effects);
  void banish(Instant now, const std::string& machine, const std::string& what, Effects& effects);
  void on_quarantine(Instant now, const std::string& machine, Effects& effects);

  // ---- What they are told.

  void watch_nodes(Instant now, Effects& effects);
  void send_to_stale(Instant now, bool is_tick, Effects& effects);
  void send_pool_state(Instant now, const std::string& machine, Nodes::Occasion occasion,
                       Effects& effects);
  void on_run_changed(const std::string& job);
  void note_removed_runs();
  void mark_all_stale();
  void mark_coordinators_stale();

  [[nodiscard]] Situation situation() const {
    return {nodes_, loans_,     standings_, view_,   jobs_,
            kept_,  sightings_, tokens_,    copies_, options_.votes_by_host};
  }

  ServerOptions options_;
  Start start_;
  bool in_grace_ = true;  // At the last step.
  bool has_stepped_ = false;
  Instant queue_due_{}, places_due_{};
  WriteIds write_ids_;

  Tokens tokens_;
  Limits limits_;
  Nodes nodes_;
  Loans loans_;
  WeightCopies copies_;
  Standings standings_;
  Sightings sightings_{write_ids_};
  Coordinators coordinators_;
  StorageView view_;
  JobTable jobs_;
  KeptRuns kept_;
  ListChanges list_changes_;
  Watchers watchers_;
  Reasons reasons_{write_ids_};
  Notices notices_{write_ids_};
  Revisions revisions_{write_ids_};

  OpenJobs open_jobs_{jobs_, limits_, tokens_};
  Lender lender_;
  Runs runs_;
  Calls calls_;
};

}  // namespace muster::roles::server
