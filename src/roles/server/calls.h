#pragma once

#include <cstddef>
#include <cstdint>
#include <string>

#include "roles/server/limits.h"
#include "roles/server/searches.h"
#include "roles/server/server_state.h"
#include "roles/server/state/coordinators.h"
#include "roles/server/state/reasons.h"
#include "roles/server/state/revisions.h"
#include "roles/server/state/situation.h"
#include "roles/server/state/start.h"
#include "roles/server/state/tokens.h"
#include "roles/server/submissions.h"
#include "roles/server/watchers.h"

namespace muster::roles::server {

// What people ask, researchers and operators, and what they are answered.
//
// Some calls wait, and go on then as if they had just come. An order waits while a coordinator
// looks its model up, and while the row of its job is being written (Submissions). What may be
// about a job that is over waits for what the database has of it (Searches). Whoever's token was
// revoked meanwhile is refused.
//
// One that begins a run or ends it is answered when the job's row says so (JobChange). An order
// that comes again begins no second run.
class Calls {
 public:
  // All of them outlive the object.
  struct Parts {
    Tokens& tokens;
    const Limits& limits;
    Standings& standings;
    const Coordinators& coordinators;
    JobTable& jobs;
    Watchers& watchers;
    const Reasons& reasons;
    Revisions& revisions;
  };
  // `options`, `start` and what `pool` looks at do so, too. `first_look_up`: see Submissions.
  Calls(const ServerOptions& options, const Start& start, const Situation& pool, const Parts& parts,
        uint64_t first_look_up)
      : options_(options), start_(start), pool_(pool), parts_(parts), submissions_(first_look_up) {}

  // A client's call, or that it hung up.
  void on_call(Instant now, const pb::Envelope& call, Effects& effects);

  // ---- What calls wait for.

  // The coordinator has looked up which model is meant, or could not.
  void on_pinned(Instant now, const std::string& from, const pb::Pinned& pinned, Effects& effects);
  // What it was asked on its last line it answers no more.
  void on_coordinator_back(const std::string& machine, Effects& effects) {
    submissions_.ask_again(machine, effects);
  }
  // It is no node any more.
  void on_coordinator_lost(const std::string& machine, Effects& effects);
  // It is known what the job's row says.
  void on_row_known(Instant now, const std::string& job, Effects& effects);
  void on_found(Instant now, const JobsFound& found, Effects& effects);
  // Whom this token let in hears why he waits, or watches, no more.
  void on_revoked(const std::string& token, const std::string& why, Effects& effects);
  // Answers those that have waited too long; wakes for the next.
  void expire(Instant now, Effects& effects);
  // This process stood still: nobody has waited for the database meanwhile.
  void excuse(Instant now) { searches_.excuse(now); }
  // Those that wait, or watch.
  [[nodiscard]] size_t size() const {
    return submissions_.size() + searches_.size() + parts_.watchers.size() +
           parts_.jobs.cancellations().size();
  }

  // How full the disk is that the server's state is on, for whoever asks how the pool is.
  void note_disk(uint32_t percent) { disk_used_ = percent; }

  void check() const { submissions_.check(); }

 private:
  void hang_up(const std::string& client);

  [[nodiscard]] wire::JobViewer viewer_of_call(const pb::Envelope& call) const;
  void on_set_account(const pb::Envelope& call, Effects& effects);
  void on_get_status(Instant now, const pb::Envelope& call, Effects& effects) const;

  // An order, until its run begins. `found`: what the database has of the job; null: it was not
  // asked yet.
  void on_submit(Instant now, const pb::Envelope& call, Effects& effects);
  void accept(Instant now, const pb::Envelope& call, const FoundJobs* found, Effects& effects);
  void accept_as(Instant now, const pb::Envelope& call, const std::string& id,
                 const FoundJobs* found, Effects& effects);
  void attach(const pb::Envelope& call, const pb::JobRow& run, Effects& effects);
  void begin_run(const pb::Envelope& call, const std::string& id, const FoundJobs& found,
                 Effects& effects);

  // Jobs that there are, or were. `found`: the same.
  void search(Instant now, const pb::Envelope& call, FindJobs what, Effects& effects);
  void answer(Instant now, const pb::Envelope& call, const Result<FoundJobs>& found,
              Effects& effects);
  void on_watch(Instant now, const pb::Envelope& call, const FoundJobs* found, Effects& effects);
  void on_cancel(Instant now, const pb::Envelope& call, const FoundJobs* found, Effects& effects);
  void cancel(Instant now, const pb::Envelope& call, Effects& effects);
  void on_change_job(Instant now, const pb::Envelope& call, const FoundJobs* found,
                     Effects& effects);
  // Writes the revision to the job's running row if it has one, and otherwise to its stored runs.
  void revise(Revision revision, Effects& effects);
  void on_get_items(Instant now, const pb::Envelope& call, const FoundJobs* found,
                    Effects& effects);

  const ServerOptions& options_;
  const Start& start_;
  Situation pool_;
  Parts parts_;
  Submissions submissions_;
  Searches searches_;
  uint32_t disk_used_ = 0;  // Percent; 0: not known yet.
};

}  // namespace muster::roles::server
