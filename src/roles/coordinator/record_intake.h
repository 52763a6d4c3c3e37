#pragma once

#include <string>

#include "roles/coordinator/results/report.h"
#include "roles/coordinator/settling.h"
#include "roles/coordinator/state/journal.h"
#include "roles/coordinator/state/machine_trust.h"
#include "roles/grants.h"

namespace muster::roles::coordinator {

// Passes the records that storage nodes feed to a job on to Settling, and reports those that it
// ignores. After the first unencrypted answer, every storage node counts as able to read answers.
class RecordIntake {
 public:
  struct Parts {
    const pb::JobRow& row;
    const Items& items;
    Journal& journal;
    Grants& grants;
    MachineTrust& trust;
    Settling& settling;
    Report& report;
  };

  // The parts outlive the object.
  explicit RecordIntake(const Parts& parts) : parts_(parts) {}

  void on_view(const pb::View& view);
  void on_feed(Instant now, const std::string& store, const pb::Feed& feed, Effects& effects);

 private:
  void on_answer(Instant now, const OpenedRecord& opened, const std::string& owner,
                 Effects& effects);

  Parts parts_;
  bool has_plain_answers_ = false;
};

}  // namespace muster::roles::coordinator
