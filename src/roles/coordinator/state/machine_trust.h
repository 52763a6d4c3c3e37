#pragma once

#include <map>
#include <set>
#include <string>
#include <vector>

#include "roles/role.h"

namespace muster::roles::coordinator {

// How far a job can rely on the answers of each machine that was ever lent to it.
class MachineTrust {
 public:
  // As in pb::JobRow. It must be set before the first loan.
  void set_researcher(const std::string& researcher);
  // `owner` is as in Machines::Known.
  void note_loan(const pb::Loan& loan, const std::string& owner);
  // Replaces listed(). Returns the machines that were added or removed.
  std::vector<std::string> set_listed(std::set<std::string> machines);

  // As in pb::Lend.trusted_machines. Unlike a loan, it stays current after a machine has left.
  [[nodiscard]] const std::set<std::string>& listed() const { return listed_; }
  // As in Known, and false for a machine that was never lent.
  [[nodiscard]] bool is_vouched_for(const std::string& machine) const;
  // A known machine that the operator trusts, or that belongs to the job's researcher.
  [[nodiscard]] bool is_trusted_or_own(const std::string& machine) const;

 private:
  struct Known {
    bool is_vouched_for = false;  // The operator trusts it.
    bool is_own = false;          // It belongs to the job's researcher.
  };

  std::string researcher_;  // As in Machines::Known::owner; empty for an operator.
  std::map<std::string, Known> known_;
  std::set<std::string> listed_;
};

}  // namespace muster::roles::coordinator
