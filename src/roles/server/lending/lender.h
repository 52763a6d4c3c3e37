#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>

#include "base/rng.h"
#include "roles/server/lending/open_shares.h"
#include "roles/server/lending/trusted_voters.h"
#include "roles/server/state/situation.h"
#include "roles/server/state/start.h"

namespace muster::roles::server {

// Lends machines to jobs, and tells each job's coordinator which it has: whenever that changes, and
// again when it says what it wants. What goes to whom is for next_loans() and recalls() to say;
// Loans has what came of it.
//
// A worker on a new line says what it works for. If that goes on, and this server lent it or has
// just started and cannot know, it stays lent to it. Nobody lends himself.
class Lender {
 public:
  static constexpr Duration kLossInterval = milliseconds(100);
  // A cluster reports every second, unless a command of its scheduler hangs.
  static constexpr Duration kQueueReportLifetime = seconds(90);

  // `start`, what `pool` looks at and the parts outlive the object. `secret` seeds the choice of
  // groups and the order of downloads.
  Lender(const Start& start, const Situation& pool, Nodes& nodes, Loans& loans,
         WeightCopies& copies, JobTable& jobs, const std::string& secret = "");

  // See ServerOptions::has_own_worker.
  void expect_no_other_worker() { expects_no_other_worker_ = true; }

  // ---- What is said.

  // By a worker that is connected.
  void on_holding(Instant now, const std::string& machine, const pb::Holding& holding,
                  Effects& effects);
  // By a coordinator: what it can use. What it cannot is free for other jobs.
  void on_want(Instant now, const std::string& from, const pb::WantWorkers& want, Effects& effects);
  // A cluster's call for the demand, which says whether its workers are queued. Jobs wait for them,
  // so only a trusted token counts.
  void on_queue_report(Instant now, const pb::Envelope& call);

  // ---- What is done.

  // Lends what is free to whoever can use it, and asks back what is another's due; if anything has
  // changed since it was called last. Tells whose loans are others by that, or by note_lost().
  void lend(Instant now, Effects& effects);
  // The job has lost a machine. The next lend() tells its coordinator, but losses are reported at
  // most every kLossInterval: a message costs a look at every node, and the connections of a whole
  // rack close in as many separate events.
  void note_lost(const std::string& job) { lost_.insert(job); }
  // The machine's pause has begun, changed or ended. A paused machine leaves its job at once.
  void on_pause_change(const std::string& machine);
  // Tells the run's coordinator, if it has one.
  void tell(Instant now, const pb::JobRow& run, Effects& effects);
  // The same of the job that has the machine, if any has.
  void tell_borrower(Instant now, const std::string& machine, Effects& effects);

 private:
  void change_loans(Instant now, Effects& effects);
  // Returns whether other machines than before are recalled from open jobs.
  bool plan_open_jobs(Instant now);
  void report_losses(Instant now, Effects& effects);
  [[nodiscard]] WeightCopies::MayServe may_serve() const;
  // As in pb::Lend.free_within_s.
  [[nodiscard]] uint32_t free_within_s(const pb::JobRow& run) const;

  const Start& start_;
  Situation pool_;
  Nodes& nodes_;
  Loans& loans_;
  WeightCopies& copies_;
  JobTable& jobs_;
  Rng rng_;
  OpenShares open_shares_;
  std::map<std::string, std::set<std::string>> open_recalls_;  // Of its last plan.
  std::optional<Instant> next_open_plan_;
  std::set<std::string> stale_;  // Jobs, by the end of lend().
  std::set<std::string> lost_;   // Jobs whose coordinator does not know of a loss yet.
  Instant next_loss_report_{};
  bool expects_no_other_worker_ = false;
  std::map<std::string, Instant> queued_until_;       // By token.
  std::map<std::string, uint32_t> returns_within_s_;  // By job, as in pb::WantWorkers. Never 0.
  TrustedVoters trusted_voters_;
};

}  // namespace muster::roles::server
