#pragma once

#include <map>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "base/time.h"
#include "roles/coordinator/state/items.h"
#include "roles/coordinator/state/leases.h"
#include "roles/coordinator/state/machines.h"
#include "roles/coordinator/state/standings.h"

namespace muster::roles::coordinator {

// Whose machines may yet vote in a job: votes of one owner count once, as long as somebody else's
// could come.
//
// An owner is able while a machine of his that is lent here could serve, is not quarantined, and
// has not sat on a lease for kPatience; for kMayReturn after such a machine has left, since most
// come back at once; and while one could be lent, though it be at work elsewhere: not for ever, but
// until nobody has voted for kPatience.
class Owners {
 public:
  static constexpr Duration kPatience = seconds(60);
  static constexpr Duration kMayReturn = seconds(10);

  // What the server says: machines of several owners are connected to it, and of whom there are
  // others that could be lent.
  void set_many(bool many) { many_ = many; }
  // The pool has machines of several owners, or may have: what those of one say is one voice.
  [[nodiscard]] bool are_many() const { return many_ || !are_known_; }
  void set_others(std::set<std::string> others) { others_ = std::move(others); }
  // As in pb::Lend.
  void set_queued_workers(bool has_some) { has_queued_workers_ = has_some; }
  void set_lone_worker(bool is_alone) { is_lone_worker_ = is_alone; }
  // A machine of his is lent to the job; one is not any more, though it could serve.
  void on_arrival(Instant now, const std::string& owner);
  void on_left(Instant now, const std::string& machine, const std::string& owner) {
    may_return_[owner][machine] = now + kMayReturn;
  }
  void on_vote(Instant now) { last_vote_ = now; }

  // Looks who is able now; whether that is news, as it is the first time.
  bool look(Instant now, const Machines& machines, const Leases& leases, const Standings& standings,
            bool wants_votes, Effects& effects);

  // In order of name; with all of them known, unless after a new line nobody knows who will be
  // back.
  [[nodiscard]] const std::set<std::string>& able() const { return able_; }
  [[nodiscard]] bool are_known() const { return are_known_; }
  // A machine of his may come that is not lent now.
  [[nodiscard]] bool may_come(const std::string& owner) const {
    return others_.contains(owner) || may_return_.contains(owner);
  }
  // The pool has a suitable machine that is not lent to the job.
  [[nodiscard]] bool has_other_machines() const { return !others_.empty(); }
  // Votes must be of distinct owners, unless only machines of one can vote and none of another has.
  // That the server sees those of one does not tell: others may be on their way back.
  [[nodiscard]] bool must_be_distinct(const Items& items) const;
  [[nodiscard]] Instant last_vote() const { return last_vote_; }
  [[nodiscard]] bool has_queued_workers() const { return has_queued_workers_; }
  [[nodiscard]] bool is_lone_worker() const { return is_lone_worker_; }
  // How long a job with this --quorum_wait waits for a further machine.
  [[nodiscard]] Duration wait_for_others(Duration quorum_wait) const {
    return is_lone_worker_ ? milliseconds(100) : quorum_wait;
  }
  // The owners of the suitable machines that are not lent to this job.
  [[nodiscard]] const auto& others() const { return others_; }

 private:
  void forget_lost(Instant now, const Standings& standings, Effects& effects);
  [[nodiscard]] std::vector<std::string_view> able_now(Instant now, const Machines& machines,
                                                       const Leases& leases,
                                                       const Standings& standings) const;

  bool many_ = false;
  bool has_queued_workers_ = false;
  bool is_lone_worker_ = false;
  bool has_looked_ = false;
  bool are_known_ = true;
  bool waits_for_others_ = true;
  std::set<std::string> others_;
  std::set<std::string> able_;
  std::map<std::string, std::map<std::string, Instant>> may_return_;  // By machine: until when.
  Instant last_vote_{};
};

}  // namespace muster::roles::coordinator
