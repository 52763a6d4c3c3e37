#pragma once

#include <optional>
#include <string>
#include <vector>

#include "base/result.h"
#include "roles/coordinator/failing.h"
#include "roles/coordinator/item_failures.h"
#include "roles/coordinator/results/report.h"
#include "roles/coordinator/scheduling/leasing.h"
#include "roles/coordinator/settling.h"
#include "roles/coordinator/state/journal.h"
#include "roles/grants.h"
#include "roles/refusal_log.h"

namespace muster::roles::coordinator {

// The machines of a job at work: what they say, and what they fail to say, means something for
// several parts of the job, which hear it from here.
//
// A machine is believed about its own leases alone. Leases of an epoch before go on: a machine
// shows the terms of those it holds when it says Ready, and gets no other before that. One that
// cannot have the model ready, or takes leases and answers none, is given back to the pool for a
// while.
class Supervising {
 public:
  // All of them outlive the object.
  struct Parts {
    Items& items;
    Leases& leases;
    Machines& machines;
    Leasing& leasing;
    Owners& owners;
    const Standings& standings;
    Settling& settling;
    Journal& journal;
    Grants& grants;
    Failing& failing;
    ItemFailures& item_failures;
    Report& report;
  };
  // `assignments`: who had the run, and so may have granted something.
  Supervising(const pb::JobKey& key, const Assignments& assignments, const Parts& parts)
      : key_(key), assignments_(assignments), parts_(parts) {}

  // ---- What is said.

  // By the server: who is lent to the job, and who no longer.
  void on_lend(Instant now, const pb::Lend& lend, Effects& effects);
  // By a machine. Why the job fails by it; nothing: it goes on.
  void on_ready(Instant now, const std::string& machine, const pb::Ready& ready, Effects& effects);
  [[nodiscard]] std::optional<Error> on_unable(Instant now, const std::string& machine,
                                               const pb::Unable& unable, Effects& effects);
  void on_progress(Instant now, const std::string& machine, const pb::Progress& progress);
  void on_lease_failed(Instant now, const std::string& machine, const pb::LeaseFailed& failed,
                       Effects& effects);

  // ---- What is due.

  void expire_leases(Instant now, Effects& effects);
  // Asks who is not ready.
  void prepare_machines(Instant now, Effects& effects);
  // What machines said that does not count.
  void tell_refusals(Instant now, Effects& effects) { refusals_.send_due(now, effects); }

 private:
  void on_gone(Instant now, const pb::Lend& lend, Effects& effects);
  void on_paused_lease(Instant now, const std::string& name, Effects& effects);
  void adopt_lease(Instant now, const std::string& machine, const pb::HeldLease& held,
                   Effects& effects);
  void note_slow_link(Instant now, const std::string& machine, const std::string& what);
  void renew(Instant now, const std::string& machine, const pb::LeaseId& lease, bool is_receiving);
  void split_batch(const std::string& machine, uint32_t named_item);
  void end_failed_lease(Instant now, const LeaseId& id, const pb::LeaseFailed& failed);
  void note_failure(Instant now, const std::string& machine, const pb::LeaseFailed& failed,
                    bool alone, Effects& effects);
  void give_back(Instant now, const std::string& machine, const Error& why, Effects& effects);
  bool give_back_if_yielding(Instant now, const std::string& machine, Effects& effects);
  void set_aside_broken(Instant now, Effects& effects);
  void came_to_nothing(Instant now, const std::string& machine, Effects& effects);

  const pb::JobKey& key_;
  const Assignments& assignments_;
  Parts parts_;
  RefusalLog refusals_;
  std::set<std::string> suspects_;    // Machines whose last attempt failed.
  std::set<std::string> slow_links_;  // Machines that were named for one.
};

}  // namespace muster::roles::coordinator
