#pragma once

#include "base/result.h"
#include "roles/database.h"

namespace muster::io {

class Connection;

// A second database, to which a server moves its runs when they end. The server's role cannot tell
// in which of the two a run is. ServerDatabase makes these calls on its thread, with no transaction
// open on `own`. They do not throw.
class EndedRunStore {
 public:
  virtual ~EndedRunStore() = default;

  // Moves the ended runs out of the server's database. A run that cannot be stored stays there.
  virtual void take_ended_runs(Connection& own) = 0;
  // Applies the changes that concern stored runs, and removes those that concern no other run.
  // After an error, the commit has failed.
  virtual Status take_changes(roles::Commit& commit) = 0;
  // Adds the stored runs to what the server's database has found.
  virtual Result<roles::FoundJobs> complete(const roles::FindJobs& find, roles::FoundJobs own) = 0;
};

}  // namespace muster::io
