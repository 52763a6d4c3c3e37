#pragma once

#include <string>

#include "roles/coordinator/results/report.h"
#include "roles/coordinator/settling.h"
#include "roles/coordinator/state/journal.h"
#include "roles/grants.h"

namespace muster::roles::coordinator {

// Passes the records that storage nodes feed to a job on to Settling, and reports those that it
// ignores.
class RecordIntake {
 public:
  struct Parts {
    const pb::JobRow& row;
    const Items& items;
    Journal& journal;
    Grants& grants;
    Settling& settling;
    Report& report;
  };

  // The parts outlive the object.
  explicit RecordIntake(const Parts& parts) : parts_(parts) {}

  void on_feed(Instant now, const std::string& store, const pb::Feed& feed, Effects& effects);

 private:
  void on_answer(Instant now, const OpenedRecord& opened, const std::string& owner,
                 Effects& effects);

  Parts parts_;
};

}  // namespace muster::roles::coordinator
