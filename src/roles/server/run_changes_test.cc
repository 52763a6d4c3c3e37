#include "roles/server/run_changes.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>
#include <utility>
#include <vector>

#include "roles/revised_row.h"
#include "wire/model/hidden_paths.h"
#include "wire/runs/run_name.h"
#include "wire/runs/submitters.h"

namespace muster::roles::server {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;

wire::JobViewer researcher(const std::string& name) { return {.name = name}; }

// The first submitter has begun the run. Each is a researcher and a name.
pb::JobRow run_by(const std::vector<std::pair<std::string, std::string>>& submitters,
                  uint32_t number = 1) {
  pb::JobRow run;
  run.set_job("ab");
  run.set_run(number);
  run.set_state(pb::JOB_STATE_DONE);
  run.set_researcher(submitters.front().first);
  for (const auto& [who, name] : submitters) {
    if (const auto change = add_submitter(run, who, name)) revise_row(*change, run);
  }
  return run;
}

pb::ChangeJob removal(uint32_t run = 0) {
  pb::ChangeJob asked;
  asked.set_job("ab");
  asked.set_run(run);
  asked.set_remove(true);
  return asked;
}

pb::ChangeJob renaming(const std::string& name) {
  pb::ChangeJob asked = removal();
  asked.set_name(name);
  return asked;
}

pb::ChangeJob hiding() {
  pb::ChangeJob asked = removal();
  asked.set_make_private(true);
  return asked;
}

pb::JobRow changed(pb::JobRow run, const wire::JobViewer& viewer, const pb::ChangeJob& asked) {
  revise_row(plan_change({run}, viewer, asked).value().revision, run);
  return run;
}

TEST(RunNames, ANameIsOneLineThatIsNoIdFlagOrPath) {
  for (const char* name :
       {"a", "7b", "1000", "first", "lr 3e-4", "1.5b-chat", "a/b", "<b>\"x\"|%", "\u00e9t\u00e9"})
    EXPECT_TRUE(wire::check_run_name(name)) << name;
  for (const char* name : {"", "3fa9c2", "facade.2", "--force", "./x", "/x", "~x", " x", "x ", "x/",
                           "x\ny", "x\x1b[2J", "x\xff"})
    EXPECT_FALSE(wire::check_run_name(name)) << name;
  EXPECT_TRUE(wire::check_run_name(std::string(100, 'x')));
  EXPECT_FALSE(wire::check_run_name(std::string(101, 'x')));
  EXPECT_TRUE(wire::is_selected_by("lr3/checkpoint-10", "lr3"));
  EXPECT_FALSE(wire::is_selected_by("lr30", "lr3"));
}

TEST(RunChanges, EachSubmitterSeesOnlyTheirOwnEntry) {
  const pb::JobRow run = run_by({{"ada", "hers"}, {"bob", "his"}});
  EXPECT_EQ(wire::own_run_name(wire::row_for(researcher("ADA"), run)), "hers");
  EXPECT_EQ(wire::row_for(researcher("ada"), run).submitters_size(), 1);
  EXPECT_EQ(wire::own_run_name(wire::row_for(researcher("bob"), run)), "his");
  EXPECT_EQ(wire::row_for(researcher("eve"), run).submitters_size(), 0);
  EXPECT_EQ(wire::row_for({}, run_by({{"", "operators'"}})).submitters_size(), 0);
  EXPECT_EQ(wire::run_name(wire::JobViewer::all_seeing(), run), "hers");

  const pb::JobRow renamed = changed(run, researcher("bob"), renaming("new"));
  EXPECT_EQ(wire::run_name(researcher("ada"), renamed), "hers");
  EXPECT_EQ(wire::run_name(researcher("bob"), renamed), "new");
}

TEST(RunChanges, ARepeatedSubmissionChangesOnlyTheName) {
  const pb::JobRow run = run_by({{"ada", "hers"}});
  EXPECT_FALSE(add_submitter(run, "Ada", ""));
  EXPECT_FALSE(add_submitter(run, "ada", "hers"));
  EXPECT_TRUE(add_submitter(run, "ada", "other"));
  EXPECT_FALSE(add_submitter(run_by({{"ada", ""}}), "ada", ""));
}

TEST(RunChanges, ASharedRunStaysUntilItsLastSubmitterRemovesIt) {
  const pb::JobRow shared = run_by({{"ada", "hers"}, {"bob", "his"}});
  EXPECT_EQ(plan_change({shared}, researcher("ada"), removal())->reply.shared_runs(), 1U);
  const pb::JobRow left = changed(shared, researcher("ada"), removal());
  EXPECT_EQ(left.researcher(), "");
  EXPECT_EQ(plan_change({left}, researcher("ada"), removal()).error().code, Code::kPermission);
  EXPECT_THAT(plan_change({left}, researcher("bob"), removal())->revision.removed, ElementsAre(1U));
}

TEST(RunChanges, AnOperatorRemovesARunForEveryoneUnlessItIsTheirOwnToo) {
  const auto any_operator = wire::JobViewer::all_seeing();
  const pb::JobRow others = run_by({{"ada", ""}, {"bob", ""}});
  EXPECT_THAT(plan_change({others}, any_operator, removal())->revision.removed, ElementsAre(1U));
  const pb::JobRow own = run_by({{"ada", ""}, {"", ""}});
  EXPECT_EQ(plan_change({own}, any_operator, removal())->reply.shared_runs(), 1U);
}

TEST(RunChanges, OneRunOfAJobCanBeRemoved) {
  const std::vector runs = {run_by({{"ada", ""}}, 1), run_by({{"ada", ""}}, 2)};
  const auto ada = researcher("ada");
  EXPECT_THAT(plan_change(runs, ada, removal())->revision.removed, ElementsAre(1U, 2U));
  EXPECT_THAT(plan_change(runs, ada, removal(2))->revision.removed, ElementsAre(2U));
  EXPECT_EQ(plan_change(runs, ada, removal(3)).error().code, Code::kNotFound);
}

TEST(RunChanges, OnlyAJobWithOneSubmitterBecomesPrivate) {
  const pb::JobRow shared = run_by({{"ada", ""}, {"bob", ""}});
  EXPECT_THAT(plan_change({shared}, researcher("ada"), hiding()).error().message,
              HasSubstr("stays public"));
  const pb::JobRow left = changed(shared, researcher("ada"), removal());
  const pb::JobRow hidden = changed(left, researcher("bob"), hiding());
  EXPECT_TRUE(wire::may_see(researcher("bob"), hidden));
  EXPECT_FALSE(wire::may_see(researcher("ada"), hidden));
}

TEST(RunChanges, ARunningJobCanOnlyBeRenamed) {
  pb::JobRow run = run_by({{"ada", ""}});
  run.set_state(pb::JOB_STATE_RUNNING);
  const auto ada = researcher("ada");
  EXPECT_TRUE(plan_change({run}, ada, renaming("x")));
  EXPECT_EQ(plan_change({run}, ada, renaming("-x")).error().code, Code::kInvalidArgument);
  EXPECT_EQ(plan_change({run}, researcher("eve"), renaming("x")).error().code, Code::kPermission);
  for (const pb::ChangeJob& asked : {removal(), hiding()})
    EXPECT_THAT(plan_change({run}, ada, asked).error().message, HasSubstr("muster cancel ab"));
}

TEST(RunChanges, ANewRunFollowsTheRemovedOnesAndKeepsTheSubmitters) {
  const pb::JobRow latest = run_by({{"ada", "hers"}});
  pb::JobRow run = run_by({{"bob", ""}}, 2);
  continue_job(&latest, {.job = "ab", .last_run = 4, .last_epoch = 9}, run);
  EXPECT_EQ(run.run(), 5U);
  EXPECT_EQ(run.epoch(), 9U);
  EXPECT_EQ(wire::run_name(researcher("ada"), run), "hers");
}

TEST(RunPublishing, IsForTheResearcherWhoBeganARunWithPublicData) {
  pb::ChangeJob asked = removal();
  asked.set_publish(true);
  const pb::JobRow run = run_by({{"ada", ""}, {"bob", ""}});
  for (const char* other : {"bob", "eve"})
    EXPECT_EQ(plan_change({run}, researcher(other), asked).error().code, Code::kPermission);
  std::vector<pb::JobRow> refused(5, run);
  refused[0].mutable_result()->add_tasks()->set_gated(true);
  refused[1].mutable_partial()->add_tasks()->set_gated(true);
  refused[2].mutable_request()->set_is_private(true);
  refused[3].mutable_request()->set_manifest("m");
  refused[4].set_state(pb::JOB_STATE_RUNNING);
  for (const pb::JobRow& one : refused) EXPECT_FALSE(plan_change({one}, researcher("ada"), asked));

  const pb::JobRow published = changed(run, researcher("ada"), asked);
  EXPECT_TRUE(changed(published, researcher("bob"), renaming("x")).is_published());
  EXPECT_TRUE(changed(published, researcher("bob"), removal()).is_published());
  EXPECT_FALSE(changed(published, researcher("ada"), removal()).is_published());
  asked.set_publish(false);
  EXPECT_FALSE(changed(published, wire::JobViewer::all_seeing(), asked).is_published());
}

}  // namespace
}  // namespace muster::roles::server
