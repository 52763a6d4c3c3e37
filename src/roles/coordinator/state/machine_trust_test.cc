#include "roles/coordinator/state/machine_trust.h"

#include <gtest/gtest.h>

#include "wire/owner.h"

namespace muster::roles::coordinator {
namespace {

pb::Loan loan_of(const std::string& machine) {
  pb::Loan loan;
  loan.set_machine(machine);
  return loan;
}

TEST(MachineTrust, FollowsTheOperatorsLatestDecision) {
  MachineTrust trust;
  EXPECT_FALSE(trust.is_vouched_for("a")) << "it was never lent";
  pb::Loan loan = loan_of("a");
  for (const bool is_trusted : {false, true, false}) {
    loan.set_trusted(is_trusted);
    trust.note_loan(loan, "lab");
    EXPECT_EQ(trust.is_vouched_for("a"), is_trusted);
    EXPECT_EQ(trust.is_trusted_or_own("a"), is_trusted);
  }
}

TEST(MachineTrust, KnowsTheResearchersOwnMachines) {
  MachineTrust trust;
  trust.set_researcher("lab");
  trust.note_loan(loan_of("a"), owner_of("a", "lab"));
  trust.note_loan(loan_of("b"), owner_of("b", "other"));
  EXPECT_TRUE(trust.is_trusted_or_own("a"));
  EXPECT_FALSE(trust.is_vouched_for("a"));
  EXPECT_FALSE(trust.is_trusted_or_own("b"));
}

}  // namespace
}  // namespace muster::roles::coordinator
