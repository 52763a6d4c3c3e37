#pragma once

#include <map>
#include <string>

#include "roles/server/state/situation.h"
#include "roles/server/state/start.h"
#include "wire/records/run_key.h"

namespace muster::roles::server {

// Remembers the trusted machines that each run with --redundancy trusted has had. Their lone
// answers stand after they have left, and must be checked if they lose their trust meanwhile.
//
// Of the machines that left before this server started, the database has the owner but not the
// token. Such a machine stays trusted if it is marked so, or if all its owner's tokens are.
class TrustedVoters {
 public:
  // Sets `lend.trusted_machines`. `lend` has the run's loans.
  void add_to(const Situation& pool, const Start& start, const pb::JobRow& run, pb::Lend& lend);

 private:
  struct Voters {
    std::map<std::string, pb::Holder> lent;      // By machine.
    std::map<std::string, std::string> earlier;  // Their owners, by machine.
  };
  std::map<wire::RunKey, Voters> by_run_;
};

}  // namespace muster::roles::server
