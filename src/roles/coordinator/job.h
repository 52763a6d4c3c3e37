#pragma once

#include <optional>
#include <string>
#include <vector>

#include "base/rng.h"
#include "roles/coordinator/appended_pages.h"
#include "roles/coordinator/failing.h"
#include "roles/coordinator/item_failures.h"
#include "roles/coordinator/quorum_waits.h"
#include "roles/coordinator/record_intake.h"
#include "roles/coordinator/results/early_scores.h"
#include "roles/coordinator/results/item_chunks.h"
#include "roles/coordinator/results/report.h"
#include "roles/coordinator/results/vote_writer.h"
#include "roles/coordinator/results/work_log.h"
#include "roles/coordinator/retry.h"
#include "roles/coordinator/reuse_queue.h"
#include "roles/coordinator/scheduling/leasing.h"
#include "roles/coordinator/settling.h"
#include "roles/coordinator/state/items.h"
#include "roles/coordinator/state/journal.h"
#include "roles/coordinator/state/leases.h"
#include "roles/coordinator/state/machines.h"
#include "roles/coordinator/state/owners.h"
#include "roles/coordinator/state/situation.h"
#include "roles/coordinator/state/standings.h"
#include "roles/coordinator/supervising.h"
#include "roles/coordinator/worker_requests.h"
#include "roles/grants.h"
#include "roles/request.h"
#include "roles/role.h"
#include "wire/records/keys.h"
#include "wire/records/record.h"

namespace muster::roles::coordinator {

// Drives one job under one epoch, from its row to its result.
//
//   freezing    FreezeRequests was asked for, and is asked for again while the data is unreachable.
//   committing  CommitFrozen is repeated until the server has the digest in the job's row.
//   sealing     a seal is on its way to the whole view: coordinators of lower epochs write no more.
//   reading     records that other epochs left are read from the view, and the server says whose
//               votes count; what they settled is adopted and written again under this epoch.
//   running     machines are made ready, leases granted, answers read from the view, items settled;
//               what came of them is said to the server, as it comes and until it has kept it all.
//               Answered and finished tasks are scored.
//   evaluating  all items are settled or failed, and kept; Evaluate was asked for.
//   flushing    the job is scored, has failed or was stopped; Finish waits until the server has
//   kept
//               what came of the items.
//   finishing   Finish is repeated until the server answers; then over().
//
// An open job gains items in every phase up to `running`, and is not evaluated. Once it is closed,
// it only commits what has settled (job_appending.cc).
//
// What each part sees to stands above it; here they are brought together. Answers are learned from
// storage alone, and count only with the terms that asked for them. A settled item counts once its
// record is acknowledged.
class Job {
 public:
  // How long a job that ends early waits for storage nodes.
  static constexpr Duration kNewsWait = seconds(10);

  // `keys` outlives the object.
  // `rng` draws which items are checks, and who votes with whom: nobody else should guess.
  Job(pb::JobRow row, const Keys& keys, Rng rng, Instant now, const std::string& run_secret);
  Job(const Job&) = delete;

  // What there is to do first.
  void start(Effects& effects);
  void on_frozen(Instant now, const RequestsFrozen& frozen, Effects& effects);
  void on_pages_read(Instant now, const AppendedRead& read, Effects& effects);
  void on_evaluated(Instant now, const Evaluated& evaluated, Effects& effects);
  // A message that names this job, or comes from the storage view.
  void on_message(Instant now, const pb::Envelope& envelope, Effects& effects);
  void on_pool_state(Instant now, const pb::PoolState& state);
  void on_line(Instant now, bool up);
  // The server has assigned the run by `assigned`, but `epoch` was there before: its database was
  // restored. It is told until it assigns the run anew.
  void on_overtaken(const pb::JobKey& assigned, uint64_t epoch);
  // Whether seals of strangers have been believed, which the job of the next epoch is to be told.
  [[nodiscard]] bool is_wary() const { return journal_.is_wary(); }
  void be_wary() { journal_.be_wary(); }
  // The process stood still: leases get a fresh time-out.
  void on_resumed(Instant now);
  // After every event: grants, repeats, time-outs.
  void advance(Instant now, Effects& effects);

  // All its parts: see there.
  void check() const;

  [[nodiscard]] const Leases& leases() const { return leases_; }
  [[nodiscard]] bool over() const { return phase_ == Phase::kOver; }
  [[nodiscard]] const pb::JobKey& key() const { return key_; }

 private:
  enum class Phase {
    kFreezing,
    kCommitting,
    kSealing,
    kReading,
    kRunning,
    kEvaluating,
    kFlushing,
    kFinishing,
    kOver
  };

  // Somebody had this run before, or this coordinator under another epoch.
  [[nodiscard]] bool is_taken_over() const { return row_.assignments_size() > 1; }

  [[nodiscard]] Status open(const FrozenTasks& tasks);
  void advance_open(Instant now, Effects& effects);
  void close(Instant now, Effects& effects);
  [[nodiscard]] bool is_complete() const;

  void on_frozen_committed(Effects& effects);
  void excuse_waits(Instant now);
  void on_put_done(Instant now, const std::string& store, const pb::PutDone& done);
  void on_put_refused(Instant now, const std::string& store, const pb::PutRefused& refused);
  void begin_running(Instant now, Effects& effects);
  void reuse_next(Instant now, Effects& effects);
  void run(Instant now, Effects& effects);
  void begin_evaluating(Instant now, Effects& effects);
  void ask_compute(Effects& effects) const;
  void on_compute_failed(Instant now, const Error& error, Effects& effects);
  void give_up(const Error& error, Effects& effects);
  void give_up_if(const std::optional<Error>& error, Effects& effects);
  void end(Phase next);
  void stop(Instant now, Effects& effects);
  void wait_for_news(Instant now, Effects& effects);
  void on_finished();
  void report(Instant now, Effects& effects);
  [[nodiscard]] pb::Activity::Phase shown_phase() const;
  [[nodiscard]] WaitReason waiting_reason(Instant now) const;

  [[nodiscard]] size_t redundancy() const { return row_.request().redundancy(); }
  [[nodiscard]] Duration quorum_wait() const {
    return milliseconds(row_.request().quorum_wait_ms());
  }
  [[nodiscard]] LoneVoters lone_voters() const {
    if (row_.request().trusted_alone()) return LoneVoters::kTrusted;
    return row_.request().adaptive() ? LoneVoters::kProven : LoneVoters::kNone;
  }
  [[nodiscard]] Situation situation() const {
    return {items_, leases_, machines_, owners_, standings_, lone_voters()};
  }

  AppendedPages pages_;
  pb::JobRow row_;  // Without `appended`.
  pb::JobKey key_;
  Rng rng_;
  Instant started_;
  Phase phase_ = Phase::kFreezing;
  Instant next_run_{};
  bool is_closing_ = false;

  std::shared_ptr<const FrozenTasks> tasks_;
  Retry retry_;        // Of FreezeRequests or Evaluate.
  pb::Finish finish_;  // While evaluating: complete but for the metrics.

  Items items_;
  ItemChunks chunks_;
  VoteWriter open_votes_{key_, items_};
  EarlyScores early_scores_{row_, chunks_};
  Journal journal_;
  Grants grants_;
  Leases leases_;
  Machines machines_;
  Leasing leasing_;
  Owners owners_;
  Standings standings_;
  Settling settling_;
  Failing failing_;
  ItemFailures item_failures_;
  QuorumWaits quorum_waits_;
  Report report_;
  Supervising supervising_;
  RecordIntake intake_{{row_, items_, journal_, grants_, settling_, report_}};
  ReuseQueue reusable_{key_.job(), standings_, items_};
  WorkerRequests worker_requests_{key_, situation(), quorum_waits_, row_.model().has_shared()};
  WorkLog work_log_{started_, redundancy(), situation(), report_};

  Request request_;                  // CommitFrozen or Finish.
  std::optional<Instant> news_end_;  // Finish waits no longer; none: it does not wait.
  Request overtaken_;  // The server has assigned the run under an epoch that was there before.
};

}  // namespace muster::roles::coordinator
