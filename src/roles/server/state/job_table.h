#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "base/cause.h"
#include "roles/server/state/cancellations.h"
#include "roles/server/state/pending.h"
#include "roles/server/state/tenure.h"

namespace muster::roles::server {

// A change of a job's row on its way to the database, and who is told what became of it.
struct JobChange {
  pb::JobRow row;
  std::vector<pb::Envelope> replies;  // Sent when it is durable.
  pb::Envelope on_failure;            // Sent when it is not; `to` unset: nothing.
  std::vector<pb::Tally> tallies;     // Of a run that ends by this.
  bool only_adds = false;             // Scores, or an open job's pages or their end.
  bool is_checkpoint = false;         // It only stores Job::history, and nobody waits for it.
};
inline SaveJob to_change(const JobChange& change) { return {change.row}; }

// The runs that go on, each as its row is committed; one that is over leaves the table. Progress
// and the loss of a coordinator are noted at once and not written: they are told again, or seen.
//
// One change of a row is written at a time; until it is known what became of it nothing else may be
// written of that job. One that begins is in the table while its run's first row is on its way,
// with run 0, and gone if that could not be written.
//
// Bound: kMost go on, or begin; whoever begins one asks going_on() before, and refuses the next.
//
// Invariants: live() are the runs that are committed; is_writing is true of the jobs whose change
// is pending.
class JobTable {
 public:
  static constexpr size_t kMost = 1000;

  struct Job {
    pb::JobRow row;            // As committed; progress and coordinator as known.
    bool is_writing = false;   // A change of the row is under way.
    bool is_changing = false;  // That change is not JobChange::only_adds.
    // Why that could not be committed the last time; empty: it could, or was only asked for.
    std::string cannot_write;
    Tenure tenure;
    pb::WorkHistory history;   // It is added to the row whenever that is written.
    Instant checkpoint_due{};  // Zero until the first timeline is reported.
    enum class Turn { kUndecided, kQueued, kAdmitted };
    Turn turn = Turn::kUndecided;
    // It keeps its records, but gets neither a coordinator nor machines until it is submitted
    // again.
    bool is_dormant = false;

    // See lending/job_queue.h. A queued job's row has the reason, which is not written.
    [[nodiscard]] bool is_queued() const { return turn == Turn::kQueued; }
    [[nodiscard]] bool is_admitted() const {
      return turn == Turn::kAdmitted || !row.assignments().empty() || !row.coordinator().empty();
    }
  };

  explicit JobTable(WriteIds& ids) : pending_(ids) {}
  // Goes on, as it was written by a server before. Whoever had the job starts again under a new
  // epoch.
  void restore(pb::JobRow row, bool is_dormant = false);
  void wake(const std::string& id) { jobs_.at(id).is_dormant = false; }

  // ---- What is there.

  [[nodiscard]] const Job* find(const std::string& id) const;
  [[nodiscard]] const Job& at(const std::string& id) const { return jobs_.at(id); }
  [[nodiscard]] const std::map<std::string, Job>& all() const { return jobs_; }
  [[nodiscard]] const std::set<std::string>& live() const { return live_; }
  [[nodiscard]] std::vector<std::string> named(const std::string& prefix) const;
  // Live runs that this machine coordinates.
  [[nodiscard]] size_t led_by(const std::string& coordinator) const;
  // One researcher's that go on, or begin.
  [[nodiscard]] size_t running(const std::string& researcher) const;
  // What goes on, and what is on its way to the database: that will go on, too.
  [[nodiscard]] size_t going_on() const { return live_.size() + pending_.size(); }

  // ---- What is heard of a run.

  // The job, if this is its assignment and whoever says so has it: it has spoken then.
  const Job* current(const pb::JobKey& key, const std::string& from);
  // Whether anything has changed by that.
  bool note_progress(const std::string& id, const pb::JobProgress& progress);
  // Its line has closed; `instance` is its process. Returns the machine.
  std::string lose_coordinator(Instant now, const std::string& id, const std::string& instance);
  // Keeps the job in the queue, or admits it if the text is empty. Returns whether it is queued for
  // a new reason.
  bool set_queued(const std::string& id, const WaitReason& reason);
  // Sets why the job waits, without writing it. Returns whether that is a change.
  bool set_reason(const std::string& id, const WaitReason& reason);
  // Sets the job's place in the queue, or clears it. Returns whether that is a change.
  bool set_place(const std::string& id, const pb::QueuePlace* place);
  pb::WorkHistory& history(const std::string& id) { return jobs_.at(id).history; }
  // Writes the row for the sake of its history, at intervals of a tenth of the run's age.
  void checkpoint(Instant now, int64_t now_ms, const std::string& id, Effects& effects);
  // It left while it was assigned.
  void clear_coordinator(const std::string& id) { jobs_.at(id).row.clear_coordinator(); }
  Tenure& tenure(const std::string& id) { return jobs_.at(id).tenure; }
  Cancellations& cancellations() { return cancellations_; }

  // ---- Changes of rows.

  // Of a job of which none is pending (checked).
  void write(JobChange change, Effects& effects);
  void keep(Instant now, Effects& effects) { pending_.keep(now, effects); }
  struct Settled {
    Outcome outcome = Outcome::kDone;  // Unknown: it is written again, and the rest says nothing.
    JobChange change;
    pb::JobRow row;                                  // As the run stands now, if it is done.
    bool is_new_run = false, is_reassigned = false;  // By this, if it is done.
    std::string why;                                 // If it failed, for who watches the job.
    bool is_news = false;  // If it failed: of another reason than before, in a committed row.
  };
  // What became of a change; none: the write was not of a job.
  std::optional<Settled> settle(Instant now, const Stored& stored);
  [[nodiscard]] size_t writing() const { return pending_.size(); }

  // Looks at all of it (checked).
  void check() const;

  [[nodiscard]] bool has_private() const;

 private:
  void commit(Instant now, Job& job, const pb::JobRow& row, Settled& settled);
  void fail(Instant now, Job& job, const std::string& why, Settled& settled);

  std::map<std::string, Job> jobs_;  // kMost, as is live_.
  std::set<std::string> live_;
  Pending<JobChange> pending_;  // One a job.
  Cancellations cancellations_;
};

}  // namespace muster::roles::server
