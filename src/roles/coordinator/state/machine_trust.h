#pragma once

#include <map>
#include <set>
#include <string>
#include <vector>

#include "roles/role.h"

namespace muster::roles::coordinator {

// How far a job can rely on the answers of each machine that was ever lent to it: who vouches for
// the machine, and whether it could copy an answer instead of computing it.
class MachineTrust {
 public:
  // As in pb::JobRow. It must be set before the first loan.
  void set_researcher(const std::string& researcher);
  // These storage nodes hold a plain answer, whose author may have left or been upgraded since.
  void note_plain_answers(const pb::View& view);
  // `owner` is as in Machines::Known.
  void note_loan(const pb::Loan& loan, const std::string& owner);
  // Replaces listed(). Returns the machines that were added or removed.
  std::vector<std::string> set_listed(std::set<std::string> machines);

  // As in pb::Lend.trusted_machines. Unlike a loan, it stays current after a machine has left.
  [[nodiscard]] const std::set<std::string>& listed() const { return listed_; }
  // These two are as in Known, and false for a machine that was never lent.
  [[nodiscard]] bool is_vouched_for(const std::string& machine) const;
  [[nodiscard]] bool gives_logprobs(const std::string& machine) const;
  // As in Known, or it holds plain answers.
  [[nodiscard]] bool reads_answers(const std::string& machine) const;
  [[nodiscard]] bool holds_plain_answers(const std::string& machine) const {
    return plain_stores_.contains(machine);
  }
  // A known machine that the operator does not trust and that claims a release without single
  // log-probabilities. It could accept a draft without computing anything.
  [[nodiscard]] bool is_weak_checker(const std::string& machine) const;
  // A known machine that the operator trusts, or that belongs to the job's researcher.
  [[nodiscard]] bool is_trusted_or_own(const std::string& machine) const;

 private:
  struct Known {
    bool reads_answers = false;   // As in pb::Loan, now or earlier.
    bool gives_logprobs = false;  // As in pb::Loan. Its engine also batches several leases.
    bool is_vouched_for = false;  // The operator trusts it.
    bool is_own = false;          // It belongs to the job's researcher.
  };

  std::string researcher_;  // As in Machines::Known::owner; empty for an operator.
  std::map<std::string, Known> known_;
  std::set<std::string> plain_stores_, listed_;
};

}  // namespace muster::roles::coordinator
