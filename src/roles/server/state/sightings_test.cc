#include "roles/server/state/sightings.h"
#include "wire/pool_role.h"

#include <gtest/gtest.h>

namespace muster::roles::server {
namespace {

constexpr Instant kStart{seconds(100)};
constexpr int64_t kNowMs = 1'795'600'000'000;

class SightingsTest : public testing::Test {
 protected:
  // What became of the next commit; its rows are what a database has then.
  size_t write(Outcome outcome = Outcome::kDone, Instant now = kStart) {
    Effects effects;
    sightings_.keep(now, effects);
    if (effects.commits.empty()) return 0;
    const Commit commit = effects.commits.at(0);
    EXPECT_TRUE(sightings_.settle(now, {commit.id, outcome, ""}));
    sightings_.check();
    for (const Change& change : commit.changes) {
      if (outcome != Outcome::kDone) break;
      const auto* save = std::get_if<SaveSighting>(&change);
      save == nullptr ? void(database_.erase(std::get<DropSighting>(change).machine))
                      : void(database_[save->row.machine()] = save->row);
    }
    return commit.changes.size();
  }
  [[nodiscard]] Sightings next_server() {
    Sightings next(ids_);
    for (const auto& [machine, row] : database_) next.restore(row);
    return next;
  }

  WriteIds ids_;
  Sightings sightings_{ids_};
  std::map<std::string, pb::Sighting> database_;
};

TEST_F(SightingsTest, AreWrittenWhenAMachineComesAndWhenItLeaves) {
  sightings_.note_joined(kNowMs, "a", wire::make_holder(pb::POOL_ROLE_WORKER, "Ada"));
  sightings_.note_joined(kNowMs, "b", wire::make_holder(pb::POOL_ROLE_WORKER, ""));
  EXPECT_EQ(write(), 2u) << "together";
  EXPECT_EQ(write(), 0u);
  sightings_.note_left(kNowMs + 5, "a");
  EXPECT_EQ(write(), 1u);
  EXPECT_EQ(database_["a"].first_ms(), kNowMs);
  EXPECT_EQ(database_["a"].last_ms(), kNowMs + 5);
  EXPECT_EQ(database_["a"].owner(), "Ada");
  sightings_.note_joined(kNowMs + 9, "a", wire::make_holder(pb::POOL_ROLE_WORKER, "Ada"));
  EXPECT_EQ(write(), 1u);
  EXPECT_EQ(database_["a"].first_ms(), kNowMs);
  EXPECT_EQ(database_["a"].last_ms(), 0) << "it is here";
}

TEST_F(SightingsTest, AServerThatStartsAnewKnowsWhoHasNotComeBack) {
  for (const char* machine : {"a", "b", "c"})
    sightings_.note_joined(kNowMs, machine, wire::make_holder(pb::POOL_ROLE_WORKER, "Ada"));
  sightings_.note_left(kNowMs + 1, "c");
  write();
  Sightings next = next_server();
  next.note_joined(kNowMs + 5, "a", wire::make_holder(pb::POOL_ROLE_WORKER, "Ada"));
  EXPECT_EQ(next.writing(), 0u) << "a restart costs no write for each machine";
  const auto missing = next.missing();
  ASSERT_EQ(missing.size(), 1u);
  EXPECT_EQ(missing[0].machine(), "b");
  EXPECT_EQ(missing[0].owner(), "Ada");
}

TEST_F(SightingsTest, KeepTheHostAndWhetherAMachineWasLost) {
  sightings_.note_joined(kNowMs, "a", wire::make_holder(pb::POOL_ROLE_WORKER, "Ada"), "laptop");
  sightings_.note_left(kNowMs + 1, "a", /*is_lost=*/true);
  write();
  Sightings next = next_server();
  pb::Machine machine;
  machine.set_machine("a");
  next.describe(machine);
  EXPECT_TRUE(machine.is_lost());
  EXPECT_EQ(machine.hardware().host(), "laptop");
  next.note_joined(kNowMs + 2, "a", wire::make_holder(pb::POOL_ROLE_WORKER, "Ada"), "laptop");
  next.describe(machine);
  EXPECT_FALSE(machine.is_lost());
}

TEST_F(SightingsTest, WhatCouldNotBeWrittenIsWrittenAgain) {
  sightings_.note_joined(kNowMs, "a", wire::make_holder(pb::POOL_ROLE_WORKER, ""));
  EXPECT_EQ(write(Outcome::kUnknown), 1u);
  EXPECT_EQ(write(), 0u) << "not at once";
  EXPECT_EQ(write(Outcome::kDone, kStart + kRepeatEvery), 1u);
  EXPECT_TRUE(database_.contains("a"));
}

TEST_F(SightingsTest, ACommitHasABoundedNumber) {
  for (size_t i = 0; i <= Sightings::kMostTogether; ++i) {
    sightings_.note_joined(kNowMs, std::to_string(i), wire::make_holder(pb::POOL_ROLE_WORKER, ""));
  }
  EXPECT_EQ(write(), Sightings::kMostTogether);
  EXPECT_EQ(write(), 1u);
}

// Of a new key at each start, say.
TEST_F(SightingsTest, WhoLeftLongestAgoIsForgottenForWhoComes) {
  for (size_t i = 0; i < Sightings::kMost; ++i) {
    pb::Sighting row;
    row.set_machine(std::to_string(i));
    row.set_last_ms(kNowMs + (i == 7 ? 0 : 1));
    sightings_.restore(row);
    if (i == 7) database_["7"] = row;
  }
  sightings_.note_joined(kNowMs + 9, "new", wire::make_holder(pb::POOL_ROLE_WORKER, "Ada"));
  EXPECT_EQ(write(Outcome::kFailed), 2u);
  EXPECT_TRUE(database_.contains("7"));
  EXPECT_EQ(write(Outcome::kDone, kStart + kRepeatEvery), 2u);
  EXPECT_FALSE(database_.contains("7"));
  EXPECT_TRUE(database_.contains("new"));
  sightings_.note_joined(kNowMs + 9, "7", wire::make_holder(pb::POOL_ROLE_WORKER, "Ada"));
  EXPECT_EQ(write(Outcome::kDone, kStart + kRepeatEvery), 2u);
  EXPECT_EQ(database_["7"].first_ms(), kNowMs + 9) << "as if it came the first time";
}

TEST_F(SightingsTest, TheLastOfThoseWhoLeftLatelyAreNamed) {
  for (size_t i = 0; i <= Sightings::kMostLately; ++i) {
    const std::string machine = std::to_string(i);
    sightings_.note_joined(kNowMs, machine, wire::make_holder(pb::POOL_ROLE_WORKER, ""));
    sightings_.note_left(kNowMs + static_cast<int64_t>(i), machine);
  }
  const auto lately = sightings_.lately(kNowMs + 20'000);
  ASSERT_EQ(lately.size(), Sightings::kMostLately);
  EXPECT_EQ(lately.front(), std::to_string(Sightings::kMostLately));
  EXPECT_EQ(lately.back(), "1");
  EXPECT_EQ(sightings_.lately(kNowMs + 9990 + Sightings::kLatelyMs).size(), 10u);
}

TEST_F(SightingsTest, TheClassOfAMachineIsThatOfItsVotes) {
  sightings_.note_joined(kNowMs, "a", wire::make_holder(pb::POOL_ROLE_WORKER, ""));
  write();
  pb::ItemChunk chunk;
  pb::ItemVote& vote = *chunk.add_results()->add_votes();
  vote.set_machine("a");
  vote.set_numeric_class("exact");
  chunk.mutable_results(0)->add_votes()->set_machine("who was never here");
  sightings_.note_classes(chunk);
  EXPECT_EQ(write(), 1u);
  EXPECT_EQ(database_["a"].numeric_class(), "exact");
  sightings_.note_classes(chunk);
  EXPECT_EQ(write(), 0u);
  pb::Machine machine;
  machine.set_machine("a");
  sightings_.describe(machine);
  EXPECT_EQ(machine.numeric_class(), "exact");
  EXPECT_EQ(machine.first_seen_ms(), kNowMs);
}

}  // namespace
}  // namespace muster::roles::server
