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
  EXPECT_FALSE(trust.is_weak_checker("a")) << "it was never lent";
  pb::Loan loan = loan_of("a");
  for (const bool is_trusted : {false, true, false}) {
    loan.set_trusted(is_trusted);
    trust.note_loan(loan, "lab");
    EXPECT_EQ(trust.is_vouched_for("a"), is_trusted);
    EXPECT_EQ(trust.is_trusted_or_own("a"), is_trusted);
    EXPECT_EQ(trust.is_weak_checker("a"), !is_trusted);
  }
  loan.set_gives_logprobs(true);
  trust.note_loan(loan, "lab");
  EXPECT_FALSE(trust.is_weak_checker("a"));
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

TEST(MachineTrust, RemembersWhoCouldEverReadAnswers) {
  MachineTrust trust;
  pb::Loan loan = loan_of("a");
  loan.set_reads_answers(true);
  trust.note_loan(loan, "lab");
  trust.note_loan(loan_of("a"), "lab");
  pb::View view;
  view.add_members()->set_machine("b");
  view.add_joiners()->set_machine("c");
  trust.note_plain_answers(view);
  trust.note_plain_answers({});
  for (const char* name : {"a", "b", "c"}) EXPECT_TRUE(trust.reads_answers(name)) << name;
  EXPECT_FALSE(trust.holds_plain_answers("a"));
  EXPECT_FALSE(trust.reads_answers("d"));
}

}  // namespace
}  // namespace muster::roles::coordinator
