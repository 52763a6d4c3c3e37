#include "roles/server/notices.h"

#include <gtest/gtest.h>

#include <set>
#include <string>

#include "base/json.h"

namespace muster::roles::server {
namespace {

constexpr int64_t kStartMs = 1'795'600'000'000;

class NoticesTest : public ::testing::Test {
 protected:
  static Nodes::Node worker(const std::string& owner) {
    Nodes::Node node;
    node.hello.set_role_flag(pb::ROLE_FLAG_AUTO);
    node.holder.set_owner(owner);
    return node;
  }
  static Nodes::Node coordinator() {
    Nodes::Node node;
    node.hello.set_role_flag(pb::ROLE_FLAG_COORDINATOR);
    return node;
  }
  static pb::JobRow run_of_ada() {
    pb::JobRow row;
    row.set_job("job");
    row.set_run(1);
    row.set_researcher("Ada");
    return row;
  }
  int64_t now_ms() const { return kStartMs + (now - start).count() / 1000; }
  void leave(const std::string& machine, const Nodes::Node& node, bool as_told = false) {
    notices.note_left(now, now_ms(), machine, node, as_told);
  }
  void join(const std::string& machine, bool coordinates = false, bool is_known = false) {
    notices.note_joined(now, now_ms(), machine, coordinates, is_known, effects);
  }
  void waits_for(const std::string& reason) {
    notices.note_reason(now, now_ms(), run_of_ada(), reason);
  }
  void wait(Duration time) {
    now += time;
    notices.keep(now, now_ms(), effects);
    notices.check();
  }
  // What was posted since the last time.
  std::vector<PostMail> take() {
    std::vector<PostMail> mails;
    for (const Commit& commit : effects.commits) {
      for (const Change& change : commit.changes) mails.push_back(std::get<PostMail>(change));
      EXPECT_TRUE(notices.settle(now, {commit.id, Outcome::kDone, ""}));
    }
    effects = {};
    return mails;
  }

  const Instant start{seconds(1000)};
  Instant now = start;
  WriteIds ids;
  Notices notices{ids};
  Effects effects;
};

TEST_F(NoticesTest, AMachineThatStaysSilentIsToldOfAndThatItIsBack) {
  leave("m1", worker("Ada"));
  wait(Notices::kSilentFor - seconds(1));
  EXPECT_TRUE(take().empty());
  wait(seconds(1));
  const auto silent = take();
  ASSERT_EQ(silent.size(), 1u);
  EXPECT_EQ(silent[0].kind, "machine_silent");
  EXPECT_EQ(silent[0].audience, "person:Ada");
  wait(Notices::kSilentFor);
  EXPECT_TRUE(take().empty()) << "once";
  join("m1");
  const auto back = take();
  ASSERT_EQ(back.size(), 1u);
  EXPECT_EQ(back[0].kind, "machine_back");
  join("m1");
  EXPECT_TRUE(take().empty());
}

TEST_F(NoticesTest, WhoIsBackSoonOrSaidThatHeLeavesIsNotMissed) {
  leave("m1", worker("Ada"));
  wait(seconds(30));
  join("m1");
  leave("m2", worker("Ada"), true);
  leave("m3", worker(""));
  wait(Notices::kSilentFor);
  EXPECT_TRUE(take().empty());
}

TEST_F(NoticesTest, ACoordinatorThatConnectsIsToldOf) {
  join("c1", true);
  const auto first = take();
  ASSERT_EQ(first.size(), 1u);
  EXPECT_EQ(first[0].audience, "operators");
  leave("c1", coordinator());
  wait(seconds(30));
  join("c1", true);
  EXPECT_TRUE(take().empty()) << "a blip";
  leave("c1", coordinator());
  wait(Notices::kBlip);
  join("c1", true);
  const auto again = take();
  ASSERT_EQ(again.size(), 1u);
  EXPECT_EQ(again[0].id, first[0].id) << "one an hour";
  join("c2", true, true);
  EXPECT_TRUE(take().empty()) << "it was there before this server";
}

// The Hub is away all night, and what a run waits for changes every few minutes.
TEST_F(NoticesTest, ARunThatWaitsLongIsToldOfOnceWhateverItWaitsFor) {
  for (int i = 0; i < 4; ++i) {
    EXPECT_TRUE(take().empty());
    waits_for(i % 2 == 0 ? "the Hub does not answer" : "no machine is free");
    wait(Notices::kWaitsFor / 4);
  }
  const auto told = take();
  ASSERT_EQ(told.size(), 1u);
  EXPECT_EQ(told[0].kind, "job_waiting");
  const auto data = *parse_json(told[0].data, 10'000);
  EXPECT_EQ(data["reason"], "no machine is free") << "that of this moment";
  EXPECT_EQ(data["since_ms"], kStartMs);
  waits_for("the Hub does not answer");
  wait(seconds(3600));
  EXPECT_TRUE(take().empty());
}

TEST_F(NoticesTest, ARunThatGoesOnMeanwhileWaitsAnew) {
  waits_for("no machine");
  wait(seconds(600));
  waits_for("");
  waits_for("no machine");
  wait(seconds(600));
  EXPECT_TRUE(take().empty());
  wait(seconds(300));
  EXPECT_EQ(take().size(), 1u);
  notices.end_run("job");
  waits_for("no machine");
  notices.end_run("job");
  wait(seconds(3600));
  EXPECT_TRUE(take().empty()) << "it is over";
}

TEST_F(NoticesTest, MissingCopiesAreToldOfOnceADay) {
  notices.note_copies(now, now_ms(), 1, 2, effects);
  wait(seconds(300));
  notices.note_copies(now, now_ms(), 2, 2, effects);
  notices.note_copies(now, now_ms(), 1, 2, effects);
  wait(seconds(400));
  notices.note_copies(now, now_ms(), 1, 2, effects);
  EXPECT_TRUE(take().empty());
  wait(seconds(200));
  notices.note_copies(now, now_ms(), 1, 2, effects);
  notices.note_copies(now, now_ms(), 1, 2, effects);
  EXPECT_EQ(take().size(), 1u);
}

TEST_F(NoticesTest, AFullDiskIsToldOfOnceADay) {
  const auto note = [&](uint32_t percent) {
    notices.note_disk(now, now_ms(), percent, effects);
    return take().size();
  };
  EXPECT_EQ(note(89), 0u);
  EXPECT_EQ(note(91), 1u);
  wait(seconds(60));
  EXPECT_EQ(note(92), 0u);
  wait(seconds(86'400));
  EXPECT_EQ(note(92), 1u);
}

TEST_F(NoticesTest, WhoWasHereBeforeTheServerAndStaysAwayIsToldOf) {
  notices.note_silent(now, kStartMs - 5000, "m1", "Ada");
  wait(Notices::kSilentFor);
  const auto told = take();
  ASSERT_EQ(told.size(), 1u);
  EXPECT_EQ((*parse_json(told[0].data, 10'000))["since_ms"], kStartMs - 5000);
}

TEST_F(NoticesTest, APostThatFailsIsWrittenAgain) {
  join("c1", true);
  const WriteId id = effects.commits.at(0).id;
  effects = {};
  EXPECT_TRUE(notices.settle(now, {id, Outcome::kFailed, "away"}));
  EXPECT_EQ(notices.writing(), 1u);
  wait(kRepeatEvery);
  EXPECT_EQ(take().size(), 1u);
  EXPECT_EQ(notices.writing(), 0u);
}

// ---- In the commit of what they tell.

TEST_F(NoticesTest, TheEndOfARunIsPostedWithItsRow) {
  pb::JobRow row = run_of_ada();
  row.set_state(pb::JOB_STATE_DONE);
  auto* task = row.mutable_result()->add_tasks();
  task->set_task("tinyMMLU");
  task->add_metrics()->set_name("acc");
  task->mutable_metrics(0)->set_value(0.25);
  Standings standings(3, ids);
  Nodes nodes(1);
  pb::JobRow goes_on = row, cancelled = row, nobodys = row;
  goes_on.set_state(pb::JOB_STATE_RUNNING);
  cancelled.set_state(pb::JOB_STATE_CANCELLED);
  nobodys.clear_researcher();
  std::vector<Commit> commits{{1, {SaveJob{row}}},
                              {2, {SaveJob{goes_on}}},
                              {3, {SaveJob{cancelled}}},
                              {4, {SaveJob{nobodys}}}};
  Notices::add_to(commits, standings, nodes, kStartMs);
  ASSERT_EQ(commits[0].changes.size(), 2u);
  const auto& mail = std::get<PostMail>(commits[0].changes[1]);
  EXPECT_EQ(mail.id, "job_done.job.1");
  const auto data = parse_json(mail.data, 10'000);
  EXPECT_EQ((*data)["table"].size(), 2u) << "the heads, and the one metric";
  for (size_t i = 1; i < commits.size(); ++i) EXPECT_EQ(commits[i].changes.size(), 1u) << i;
}

TEST_F(NoticesTest, AQuarantineIsPostedWithItsRowOnce) {
  Standings standings(3, ids);
  Nodes nodes(1);
  pb::Holder holder;
  holder.set_owner("Ada");
  nodes.join(now, "m1", {}, holder);
  pb::MachineRow row;
  row.set_machine("m1");
  row.set_quarantined(true);
  std::vector<Commit> commits{{1, {SaveMachine{row}}}};
  Notices::add_to(commits, standings, nodes, kStartMs);
  ASSERT_EQ(commits[0].changes.size(), 2u) << "an owner who is an operator has it once";
  EXPECT_EQ(std::get<PostMail>(commits[0].changes[1]).audience, "operators+Ada");
  standings.restore(row);
  commits = {{2, {SaveMachine{row}}}};
  Notices::add_to(commits, standings, nodes, kStartMs);
  EXPECT_EQ(commits[0].changes.size(), 1u);
}

// Pardoned, and outvoted once more within the hour.
TEST_F(NoticesTest, EachQuarantineIsAMailOfItsOwn) {
  std::set<std::string> ids;
  pb::MachineRow row;
  row.set_machine("m1");
  row.set_quarantined(true);
  row.add_charges()->set_difference("-7, others -5");
  for (const uint32_t item : {1u, 2u, 2u}) {
    row.mutable_charges(0)->set_item(item);
    ids.insert(mail_of_change(row, nullptr, "", kStartMs, kStartMs)->id);
  }
  EXPECT_EQ(ids.size(), 2u) << "a commit that is repeated tells nothing new";
}

// The row may be there, but nobody can say so: whoever asked for it does so again a while later.
TEST_F(NoticesTest, WhatAnOperatorAsksForTwiceIsOneMail) {
  for (const bool drains : {false, true}) {
    Standings standings(3, ids);
    std::set<std::string> told;
    const auto ask = [&](int64_t at_ms, Outcome outcome) {
      effects = {};
      drains ? standings.drain("c", "m1", at_ms, effects)
             : standings.quarantine("c", "m1", effects);
      Notices::add_to(effects.commits, standings, Nodes(1), at_ms);
      const Commit commit = effects.commits.at(0);
      told.insert(std::get<PostMail>(commit.changes.at(1)).id);
      (void)standings.settle(now, {commit.id, outcome, ""}, effects);
    };
    ask(kStartMs, Outcome::kUnknown);
    ask(kStartMs + 90'000, Outcome::kDone);
    EXPECT_EQ(told.size(), 1u) << drains;
    pb::Pardon pardon;
    pardon.set_machine("m1");
    effects = {};
    standings.pardon("c", pardon, 1, effects);
    (void)standings.settle(now, {effects.commits.at(0).id, Outcome::kDone, ""}, effects);
    ask(kStartMs + 99'000, Outcome::kDone);
    EXPECT_EQ(told.size(), 2u) << "another time, " << drains;
  }
}

TEST_F(NoticesTest, TheOwnerOfAQuarantinedMachineThatHasLeftIsToldToo) {
  pb::MachineRow row;
  row.set_machine("m1");
  row.set_owner("Ada");
  row.set_quarantined(true);
  Standings standings(3, ids);
  std::vector<Commit> commits{{1, {SaveMachine{row}}}};
  Notices::add_to(commits, standings, Nodes(1), kStartMs);
  ASSERT_EQ(commits[0].changes.size(), 2u);
  EXPECT_EQ(std::get<PostMail>(commits[0].changes[1]).audience, "operators+Ada");
}

}  // namespace
}  // namespace muster::roles::server
