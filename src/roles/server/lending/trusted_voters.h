#pragma once

#include <map>
#include <set>
#include <string>

#include "roles/server/state/situation.h"
#include "roles/server/state/start.h"
#include "wire/records/run_key.h"

namespace muster::roles::server {

// Remembers the trusted machines that each run with --redundancy trusted has had. Their lone
// answers stand after they have left, and must be checked if they lose their trust meanwhile.
//
// A machine's Sighting has the token that it last joined with, so its trust outlasts a restart of
// the server. One that was charged in the run is left out, so that a successor distrusts it too.
class TrustedVoters {
 public:
  // Sets `lend.trusted_machines`. `lend` has the run's loans.
  void add_to(const Situation& pool, const Start& start, const pb::JobRow& run, pb::Lend& lend);

 private:
  std::map<wire::RunKey, std::set<std::string>> by_run_;
};

}  // namespace muster::roles::server
