#pragma once

#include <map>
#include <string>

#include "roles/server/state/situation.h"
#include "wire/records/run_key.h"

namespace muster::roles::server {

// Remembers the trusted machines that each run with --redundancy trusted has had. Their lone
// answers stand after they have left, and must be checked if they lose their trust meanwhile.
// A restarted server knows only those that it lends again, so the others' answers are checked.
class TrustedVoters {
 public:
  // Sets `lend.trusted_machines`. `lend` has the run's loans.
  void add_to(const Situation& pool, const pb::JobRow& run, pb::Lend& lend);

 private:
  std::map<wire::RunKey, std::map<std::string, pb::Holder>> by_run_;  // Then by machine.
};

}  // namespace muster::roles::server
