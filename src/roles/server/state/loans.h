#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "roles/role.h"
#include "roles/server/state/turns.h"

namespace muster::roles::server {

// Which connected machine is lent to which job, and what each job could use.
//
// A worker on a new line says first what it holds; before, it is not known and nobody is lent it.
// After its line closed it may go on with the job it was lent to, for kLentFor. What a job gives
// back (released) it is not lent again before it says otherwise. Who decides what to lend next asks
// take_changed(): most of what happens gives no machine to any job. Who decides what is to be given
// back asks take_moved(): that hangs on what is here alone, and costs more.
//
// Invariants: a machine is lent to at most one job, and is connected and known then; lent(job) are
// the machines whose job_of() it is; none of them is released; idle() are the others that are
// known.
class Loans {
 public:
  static constexpr Duration kLentFor = seconds(60);

  // ---- Machines.

  // On a new line; known at once if it can hold nothing.
  void join(const std::string& machine, bool is_known);
  // The job that has lost it; empty: none.
  std::string leave(Instant now, const std::string& machine);
  [[nodiscard]] bool is_known(const std::string& machine) const;
  // It has said what it holds. It is connected (checked).
  void set_known(const std::string& machine);
  // Empty: it is lent to none, or not connected.
  [[nodiscard]] const std::string& job_of(const std::string& machine) const;
  // Its line closed lately while it was lent to this run of the job.
  [[nodiscard]] bool may_go_on(Instant now, const std::string& machine,
                               const std::string& job) const;
  // The same, of any run.
  [[nodiscard]] bool may_go_on(Instant now, const std::string& machine) const;
  // It is known, idle, and not released by the job (checked).
  void lend(const std::string& machine, const std::string& job);
  // The job that has lost it; empty: none.
  std::string take_back(const std::string& machine);
  // The same, for a machine that is paused. The job knows it as such until it is lent to it again.
  std::string take_back_paused(const std::string& machine);
  [[nodiscard]] const std::set<std::string>& paused(const std::string& id) const {
    return job(id).paused;
  }
  // The job that it will probably get next (next_jobs.h); empty if there is none. Any loan ends the
  // plan, and so does the end of that job.
  [[nodiscard]] std::string next_job(const std::string& machine) const;
  void plan(const std::string& machine, const std::string& job) { next_jobs_[machine] = job; }

  // ---- Jobs.

  // How far its present coordinator is: it has not asked for machines yet, has only asked for none,
  // or has wanted some.
  enum class Stage { kBuilding, kReading, kComputing };
  [[nodiscard]] Stage stage(const std::string& id) const { return job(id).stage; }
  [[nodiscard]] size_t times_lent(const std::string& id) const { return job(id).times_lent; }
  [[nodiscard]] const std::set<std::string>& released(const std::string& id) const {
    return job(id).released;
  }
  // As in pb::WantWorkers.
  [[nodiscard]] bool is_late(const std::string& id, const std::string& machine) const {
    return job(id).late.contains(machine);
  }
  [[nodiscard]] bool is_unable(const std::string& id, const std::string& machine) const {
    return job(id).unable.contains(machine);
  }

  // What is to be given back when its leases end, from now on. Whether that is news.
  bool recall(const std::string& job, const std::set<std::string>& machines);
  [[nodiscard]] const std::set<std::string>& recalled(const std::string& job) const;
  // What its coordinator can use from now on. Returns what was lent to it and is so no more.
  std::vector<std::string> want(const std::string& job, const pb::WantWorkers& want);
  // Lets all jobs be lent the machines that they gave back. A coordinator learns that a machine has
  // become trusted only from its loan.
  void forget_released() {
    for (auto& [id, job] : jobs_) job.released.clear();
  }
  // It keeps what it has.
  void stop_wanting(const std::string& job);
  void begin_run(const std::string& job);
  // Returns what was lent to it.
  std::vector<std::string> end_run(const std::string& job);
  [[nodiscard]] const std::set<std::string>& lent(const std::string& job) const;
  [[nodiscard]] uint32_t wants(const std::string& job) const;
  // As in pb::WantWorkers.
  [[nodiscard]] bool is_idle(const std::string& id) const { return job(id).is_idle; }
  // What it wants, within its limit. Only open jobs have one (lending/open_shares.h).
  [[nodiscard]] size_t claims(const std::string& id) const;
  void set_limits(std::map<std::string, size_t> by_job);
  [[nodiscard]] bool has_released(const std::string& job, const std::string& machine) const;

  [[nodiscard]] const Turns& turns() const { return turns_; }
  // The job was just lent a machine.
  void begin_turn(Instant now, const pb::JobRow& row) {
    if (lent(row.job()).size() == 1) turns_.begin(now, row);
  }
  // Its coordinator has reported.
  void watch_turn(Instant now, const pb::JobRow& row) {
    if (!lent(row.job()).empty() && turns_.watch(now, row)) changed_ = moved_ = true;
  }

  // When its coordinator is told anew, should it say what it wants: once in a while, or at once.
  [[nodiscard]] bool is_due(Instant now, const std::string& job) const;
  void note_told(Instant now, const std::string& job) { jobs_[job].due = now + kRepeatEvery; }
  void tell_soon(const std::string& job) { jobs_[job].due = {}; }

  // ---- All of them.

  void note_change() { changed_ = true; }
  [[nodiscard]] bool has_changed() const { return changed_; }
  [[nodiscard]] bool take_changed() { return std::exchange(changed_, false); }
  // Whether a job has, wants, gives back or is to give back anything else than when this was asked
  // last.
  [[nodiscard]] bool take_moved() { return std::exchange(moved_, false); }
  [[nodiscard]] bool has_moved() const { return moved_; }
  [[nodiscard]] const std::set<std::string>& idle() const { return idle_; }
  [[nodiscard]] size_t size() const;  // Machines that are lent.
  // Looks at all of it (checked).
  void check() const;

 private:
  struct Machine {
    bool is_known = false;
    std::string job;
  };
  struct Job {
    uint32_t wants = 0;
    bool is_idle = false;
    Stage stage = Stage::kBuilding;
    size_t times_lent = 0;
    std::set<std::string> lent, late, unable, paused;
    std::set<std::string> released;              // Whether they were lent to it or not.
    std::set<std::string> recalled;              // Some may be lent to it no more.
    std::map<std::string, Instant> lent_before;  // Whose line closed lately, and when.
    Instant due{};
  };
  [[nodiscard]] const Job& job(const std::string& id) const;

  std::map<std::string, Machine> machines_;  // Those that are connected.
  std::set<std::string> idle_;               // Of those: who is known, and lent to no job.
  std::map<std::string, Job> jobs_;
  std::map<std::string, std::string> next_jobs_;  // By machine.
  std::map<std::string, size_t> limits_;          // By job.
  Turns turns_;
  bool changed_ = true, moved_ = true;
};

}  // namespace muster::roles::server
