#pragma once

#include <optional>
#include <string>

#include "roles/server/state/pending.h"

namespace muster::roles::server {

// A change to the ended runs of a job, and what its caller is told.
struct Revision {
  ReviseJob change;
  pb::Envelope reply, on_failure;
  bool drops_records = false;  // It removes the job's latest run.
};
inline ReviseJob to_change(const Revision& revision) { return revision.change; }

// The revisions that are being written. JobTable does the same for running jobs.
//
// A revision is planned from the rows that the database had. While it is pending, the job therefore
// gets no other revision and no new run. Each belongs to a call, which bounds their number.
class Revisions {
 public:
  explicit Revisions(WriteIds& ids) : pending_(ids) {}

  [[nodiscard]] bool is_pending(const std::string& job) const;
  // No revision of the job is pending (checked).
  void write(Revision revision, Effects& effects);
  void keep(Instant now, Effects& effects) { pending_.keep(now, effects); }

  struct Settled {
    std::string job;  // Empty: the outcome is unknown, and the write is repeated.
    bool drops_records = false;
  };
  // Answers the caller. Returns nothing if the write was not a revision.
  std::optional<Settled> settle(Instant now, const Stored& stored, Effects& effects);
  [[nodiscard]] size_t writing() const { return pending_.size(); }

 private:
  Pending<Revision> pending_;
};

}  // namespace muster::roles::server
