#pragma once

#include <deque>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>

#include "roles/outbox.h"
#include "roles/pool_state_intake.h"
#include "roles/role.h"
#include "roles/unsigned_records.h"
#include "roles/worker/activity.h"
#include "wire/bounds.h"
#include "wire/lease_id.h"
#include "wire/records/keys.h"
#include "wire/records/run_key.h"

namespace muster::roles::worker {

// Listens to the coordinator that the server names and loads the model that the server names. What
// it signs for it has hashed itself, and shows the terms that asked for it.
//
// Computes what it is lent for: has the model ready, hands whole leases to the engine, and
// puts the answers into the storage view in signed batches.
//
// States:
//   idle        lent to no job.
//   preparing   a Prepare is answered by LoadModel; Ready or Unable ends it. Prepare is repeated by
//               the coordinator and answered each time.
//   working     Ready was said: leases are worked through in the order they came.
// A lease ends here when all its answers are acknowledged by the view, by LeaseFailed, Withdraw,
// or by being lent to another run. It outlives its coordinator: under a new epoch of the same run
// work goes on, and Ready tells the new coordinator what is held. On a new line the server is told
// what this machine works for (Holding) before it says anything else about that. Answers that were
// computed are stored even when the coordinator is gone; with no view they wait, and beyond
// kMaxWaitingAnswers no more is computed.
//
// A pause ends the loan, the engine and any download. Answers that were computed are still stored.
class Worker final : public Role {
 public:
  static constexpr size_t kMaxWaitingAnswers = 3800;
  // What is granted beyond is not taken: without progress its coordinator gives it to others.
  static constexpr size_t kMaxLeases = kMaxLeasesOfWorker;
  // Per copy of the model. The engine gets the next lease before it has finished the current one.
  // Texts do not count, because they join the running batch at once.
  static constexpr size_t kMaxLeasesInEngine = 2;

  // `keys` outlives the object.
  explicit Worker(const Keys& keys);

  [[nodiscard]] Effects step(Instant now, const Event& event) override;
  [[nodiscard]] size_t pending() const override;
  void measure(Gauges& gauges) const override;
  void check() const override;
  [[nodiscard]] Activity activity() const;

 private:
  struct Lease {
    pb::JobKey key;          // It was granted under.
    pb::SignedRecord terms;  // By which; every answer carries them.
    // Still to be scored, by the id that the engine knows them by; at most kMostLeaseItems.
    std::map<uint64_t, pb::ItemRequests> items;
    std::set<uint32_t> unacknowledged;  // Items whose answers are in the outbox.
    std::string batch_key;
    UnsignedRecords answers;  // Since the last Put.
    bool generates = false;
    bool is_urgent = false;  // As in pb::Grant.
    Instant
        renewed{};  // By its last answer, or later while its answers wait for the storage nodes.
    decltype(ScoreItem::images) images{};
  };

  [[nodiscard]] size_t scoring_leases_in_engine() const;
  void on_message(Instant now, const pb::Envelope& envelope, Effects& effects);
  void on_pool_state(const pb::PoolState& state, Effects& effects);
  void end_job(const char* why, Effects& effects);
  void pause(Effects& effects);
  void note_repositories(const pb::ModelPin& model);
  void on_lent(const pb::PoolState& state, Effects& effects);
  void on_coordinator(const pb::Envelope& envelope, Effects& effects);
  void on_prepare(const pb::Prepare& prepare, Effects& effects);
  void on_grant(const pb::Grant& grant, Effects& effects);
  void on_withdraw(const pb::Withdraw& withdraw, Effects& effects);
  void on_put_done(Instant now, const std::string& machine, const pb::PutDone& done,
                   Effects& effects);
  void on_loading(const ModelLoading& loading, Effects& effects);
  void on_loaded(const ModelLoaded& loaded, Effects& effects);
  void on_unloaded(const ModelLoaded& unloaded, Effects& effects);
  void on_scoring(Instant now, const Scoring& scoring, Effects& effects);
  void on_scored(Instant now, const ItemScored& scored, Effects& effects);
  void store_answer(const LeaseId& id, Lease& lease, const pb::ItemRequests& item,
                    const Scores& scores);
  void fail_lease(const LeaseId& id, const pb::ItemRequests& item, const Error& error,
                  Effects& effects);
  void finish_if_done(const LeaseId& id, Effects& effects);
  void say_holding(Effects& effects) const;
  void drop_items(const LeaseId& id, const pb::Withdraw& withdraw, Effects& effects);
  void drop_lease(const LeaseId& id, Effects& effects);
  void drop_leases(Effects& effects);
  void recall_leases(Effects& effects);
  void release_shared(const std::function<bool(const RunKey&)>& is_live,
                      const std::set<std::string>& needed, Effects& effects);
  void forget_loaded_model();
  void score_next(Effects& effects);
  void sign_answers();
  void prefetch(Effects& effects);
  void put_answers(Instant now, Effects& effects);
  [[nodiscard]] std::optional<LeaseId> lease_in_engine(uint64_t item_id) const;
  void send_progress(Instant now, const std::vector<LeaseId>& ids, Effects& effects) const;
  void renew_unstored(Instant now, Effects& effects);
  void report_progress(Instant now, const LeaseId& id, Effects& effects);
  [[nodiscard]] bool is_mine(const pb::JobKey& key) const;
  [[nodiscard]] pb::Envelope to_coordinator() const;
  void answer_prepare(Effects& effects);

  const Keys& keys_;
  Outbox outbox_;
  struct WaitingAnswer {
    pb::JobKey key;  // The job it is for.
    LeaseId lease;
    uint32_t item = 0;
  };
  // By outbox tag. About kMaxWaitingAnswers: with so many nothing more is scored.
  std::map<uint64_t, WaitingAnswer> waiting_answers_;
  uint64_t next_answer_ = 1;

  PoolStateIntake intake_;
  std::string pool_;               // Another one knows nothing of what was done for this.
  std::optional<pb::JobKey> job_;  // Lent to.
  std::string coordinator_;
  pb::ModelPin model_;  // Of the job.
  struct SharedCopy {
    pb::ModelPin model;
    std::set<RunKey> runs;  // The live ones that have borrowed this machine.
  };
  std::map<std::string, SharedCopy> shared_;  // By shared_files_id().
  std::string wanted_commit_;  // The load_key() of the job's model; empty before Prepare.
  std::string loaded_commit_, numeric_class_;
  std::string note_;      // On the model that is loaded; empty: none.
  std::string fallback_;  // These four are as in ModelLoaded.
  uint32_t engines_ = 1;
  bool depends_on_generation_ = false;
  pb::TextCapacity capacity_;
  pb::EngineLoad load_;        // As the engine last reported it.
  bool is_reloading_ = false;  // The engine is loading `loaded_commit_` again by itself.
  std::optional<Error> load_error_;
  std::string loading_commit_;  // Asked for last and not answered; empty: none.

  std::optional<pb::ModelPin> next_model_;  // Until it is prefetched.
  std::string prefetched_;                  // The load_key() of the last such model.

  std::map<LeaseId, Lease> leases_;  // kMaxLeases.
  // A lease with items left to score is in exactly one of these two lists, oldest first.
  std::deque<LeaseId> queued_, in_engine_;
  std::map<uint64_t, LeaseId> lease_of_item_;  // Of the items in the engine.
  uint64_t next_item_id_ = 1;
  std::set<LeaseId> progressed_;  // Since the last report.
  Instant progress_due_{}, put_due_{};

  bool is_paused_ = false;  // These four are as in Activity.
  int64_t paused_until_ms_ = 0;
  Duration computed_{};
  std::set<std::string> hub_repositories_;
  Instant last_step_{};
};

}  // namespace muster::roles::worker
