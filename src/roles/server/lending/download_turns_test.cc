#include "roles/server/lending/download_turns.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "roles/server/lending/lender.h"
#include "roles/server/lending/lending.h"
#include "roles/server/state/pool_for_test.h"
#include "wire/model/capabilities.h"
#include "wire/model/shared_weights_for_test.h"
#include "wire/records/run_key.h"

namespace muster::roles::server {
namespace {

using testing::ElementsAre;
using testing::IsEmpty;
using testing::SizeIs;

// A pool whose jobs share a file of 10 chunks, and could each use 100 machines.
struct SharingPool : PoolForTest {
  static constexpr int kChunks = 10;

  explicit SharingPool(const std::string& secret = "")
      : lender(start, situation(), nodes, loans, copies, jobs, secret) {}

  static pb::ModelPin pin_of(const std::string& content) {
    pb::ModelPin pin = wire::shared_pin_for_test({{"model/config.json", content}});
    pin.mutable_shared()->mutable_files(0)->set_bytes(kChunks * wire::kSharedChunkBytes);
    return pin;
  }
  void connect(const std::string& machine, const std::string& owner,
               const std::vector<std::string>& weights = {}) {
    pb::Hello hello;
    hello.set_role_flag(pb::ROLE_FLAG_COMPUTE);
    hello.set_owner(owner);
    *hello.mutable_capabilities() = wire::own_capabilities();
    hello.mutable_abilities()->add_engines("native");
    pb::Engine& engine = *hello.mutable_abilities()->add_offers();
    engine.set_name("native");
    nodes.join(now, machine, hello);
    loans.join(machine, false);
    pb::Holding holding;
    for (const std::string& files : weights) holding.add_weights(files);
    lender.on_holding(now, machine, holding, effects);
  }
  void connect_owners(int count) {
    for (int i = 0; i < count; ++i) connect("m" + std::to_string(i), "o" + std::to_string(i));
  }
  void submit(const std::string& job, const pb::ModelPin& pin = pin_of("{}"),
              const std::string& researcher = "ada") {
    commit(job, [&](pb::JobRow& row) {
      row.set_researcher(researcher);
      *row.mutable_model() = pin;
    });
    pass({});
  }
  void end(const std::string& job) {
    const pb::JobRow before = jobs.at(job).row;
    commit(job, [&](pb::JobRow& row) {
      row = before;
      row.set_state(pb::JOB_STATE_DONE);
    });
    (void)loans.end_run(job);
    pass({});
  }
  void ask(const std::string& job, std::optional<uint32_t> helps_within_s,
           const std::set<std::string>& ready = {}) {
    pb::WantWorkers want;
    *want.mutable_key() = key_of(jobs.at(job).row);
    want.set_count(100);
    if (helps_within_s) want.set_helps_within_s(*helps_within_s);
    for (const std::string& machine : ready) want.add_ready(machine);
    lender.on_want(now, "coord", want, effects);
    pass({});
  }
  void pass(Duration time) {
    now += time;
    stalled = copies.end_stalled_turns(now);
    loans.note_change();
    lender.lend(now, effects);
  }
  // All running downloads take this long.
  void download(Duration time) {
    now += time;
    for (const auto& [machine, download] : std::map(copies.downloads())) {
      for (int i = 0; i < kChunks; ++i) copies.on_chunk(now, machine);
    }
    pass({});
  }

  Instant now = kStart;
  std::vector<std::string> stalled;
  Lender lender;
};

TEST(DownloadTurnsTest, TheFirstMachinesAreOnePerVoteAndLaterOnesGrowWithThoseAtWork) {
  SharingPool pool;
  pool.connect_owners(60);
  pool.submit("j");
  pool.ask("j", 0);
  EXPECT_THAT(pool.loans.lent("j"), SizeIs(2));
  EXPECT_TRUE(lend_message(pool.situation(), pool.jobs.at("j").row).awaits_download());
  pool.ask("j", 1000);
  for (const size_t turns : {2U, 2U, 2U, 3U, 4U, 6U, 8U, 8U}) {
    EXPECT_THAT(pool.copies.downloads(), SizeIs(turns));
    pool.download(seconds(6));
  }
}

TEST(DownloadTurnsTest, AFurtherMachineMustFinishItsDownloadBeforeTheJobEnds) {
  SharingPool pool;
  pool.connect_owners(20);
  pool.submit("j");
  pool.ask("j", 0);
  pool.download(seconds(6));
  pool.ask("j", 6);
  EXPECT_THAT(pool.loans.lent("j"), SizeIs(2));
  pool.ask("j", 7);
  EXPECT_THAT(pool.loans.lent("j"), SizeIs(4));
  pool.ask("j", 0);
  pool.download(seconds(6));
  EXPECT_THAT(pool.loans.lent("j"), SizeIs(4));
  pool.ask("j", std::nullopt);
  EXPECT_THAT(pool.loans.lent("j"), SizeIs(6)) << "it lacks a voter, or its coordinator is older";
}

TEST(DownloadTurnsTest, AMachineWithItsOwnCopyDoesNotMakeTwoDownloadsCompete) {
  SharingPool pool;
  pool.connect_owners(20);
  pool.submit("j");
  pool.ask("j", 0);
  const std::set<std::string> first = pool.loans.lent("j");
  pool.copies.on_chunk(pool.now, *first.rbegin());
  pool.ask("j", 5, {*first.begin()});
  EXPECT_EQ(pool.loans.lent("j"), first);
}

TEST(DownloadTurnsTest, ADownloadThatStallsOrTricklesLosesItsTurn) {
  SharingPool pool;
  pool.connect_owners(20);
  pool.submit("j");
  pool.ask("j", 0);
  const std::string steady = *pool.loans.lent("j").begin(), slow = *pool.loans.lent("j").rbegin();
  for (int step = 1; step <= 5; ++step) {
    EXPECT_THAT(pool.loans.lent("j"), SizeIs(2));
    pool.copies.on_chunk(pool.now, steady);
    if (step == 3) pool.copies.on_chunk(pool.now, slow);
    pool.pass(seconds(4));
  }
  EXPECT_THAT(pool.stalled, ElementsAre(slow));
  EXPECT_THAT(pool.loans.lent("j"), SizeIs(3)) << "it may continue beside its replacement";

  pool.submit("k");
  pool.end("j");
  pool.ask("k", 0);
  EXPECT_THAT(pool.loans.lent("k"), SizeIs(2));
  EXPECT_FALSE(pool.loans.lent("k").contains(slow));
}

TEST(DownloadTurnsTest, AMachineThatRefusesTheWeightsIsDrawnLast) {
  SharingPool pool;
  pool.connect_owners(20);
  pool.submit("j");
  pool.ask("j", 0);
  const std::string refusing = *pool.loans.lent("j").begin();
  pool.loans.take_back(refusing);
  pool.pass({});
  EXPECT_THAT(pool.loans.lent("j"), SizeIs(2));
  EXPECT_FALSE(pool.loans.lent("j").contains(refusing));
}

TEST(DownloadTurnsTest, ALargeDownloadHoldsUpNoOtherResearcher) {
  SharingPool pool;
  pool.connect_owners(20);
  for (const char* job : {"a", "b", "c", "d", "e"}) {
    pool.submit(job, SharingPool::pin_of(job));
    pool.ask(job, 0);
  }
  EXPECT_THAT(pool.copies.downloads(), SizeIs(DownloadTurns::kMaxTurns));
  pool.submit("other", SharingPool::pin_of("other"), "bob");
  pool.ask("other", 0);
  EXPECT_THAT(pool.loans.lent("other"), SizeIs(2));
}

// Two colluders of ten owners are the first pair of 1 job in 45, as they are of 1 item in 45 when
// all machines work. They connect first, and one of them brings 20 machines.
TEST(DownloadTurnsTest, ColludersAreDrawnTogetherOnlyByChance) {
  constexpr int kPools = 450;
  int together = 0;
  std::set<std::string> drawn;
  for (int i = 0; i < kPools; ++i) {
    SharingPool pool(std::to_string(i));
    for (int machine = 0; machine < 20; ++machine) pool.connect("x" + std::to_string(machine), "x");
    pool.connect("y", "y");
    pool.connect_owners(8);
    pool.submit("j");
    pool.ask("j", 0);
    const std::set<std::string>& lent = pool.loans.lent("j");
    ASSERT_THAT(lent, SizeIs(2));
    ASSERT_FALSE(lent.begin()->starts_with("x") && lent.rbegin()->starts_with("x"));
    together += lent.begin()->starts_with("x") ? 1 : 0;
    drawn.insert(lent.begin(), lent.end());
  }
  EXPECT_LE(together, 20) << "10 are expected, with a standard deviation of 3.1";
  EXPECT_GE(drawn.size(), 25U) << "of 29";
}

TEST(DownloadTurnsTest, TheNextJobGetsTheMachinesThatKeptTheWeights) {
  SharingPool pool;
  pool.connect_owners(20);
  pool.submit("j");
  pool.submit("k");
  pool.ask("j", 0);
  pool.download(seconds(6));
  const std::set<std::string> first = pool.loans.lent("j");
  pool.end("j");
  EXPECT_THAT(pool.copies.needed_on(*first.begin()),
              ElementsAre(wire::shared_files_id(SharingPool::pin_of("{}"))));
  pool.ask("k", 0);
  EXPECT_EQ(pool.loans.lent("k"), first);
  EXPECT_THAT(pool.copies.downloads(), IsEmpty());
  pool.end("k");
  EXPECT_THAT(pool.copies.needed_on(*first.begin()), IsEmpty());
}

TEST(DownloadTurnsTest, OnlyAJobThatAMachineMayServeLetsItKeepTheWeights) {
  SharingPool pool;
  pool.connect("named", "eve");
  pool.connect("unnamed", "fay");
  pb::ModelPin restricted = SharingPool::pin_of("{}");
  restricted.mutable_shared()->add_owners("eve");
  pool.submit("j");
  pool.submit("k", restricted);
  pool.ask("j", 1000);
  pool.download(seconds(1));
  pool.download(seconds(1));
  ASSERT_THAT(pool.loans.lent("j"), SizeIs(2));
  pool.end("j");
  EXPECT_THAT(pool.copies.needed_on("named"), SizeIs(1));
  EXPECT_THAT(pool.copies.needed_on("unnamed"), IsEmpty());
  pool.ask("k", 0);
  EXPECT_THAT(pool.loans.lent("k"), ElementsAre("named"));
  EXPECT_THAT(pool.copies.downloads(), IsEmpty());
}

TEST(DownloadTurnsTest, AClaimToHaveTheWeightsKeepsThemButSkipsNoTurn) {
  SharingPool pool;
  pool.submit("j");
  const std::string files = wire::shared_files_id(SharingPool::pin_of("{}"));
  for (const char* machine : {"a", "b", "c"}) pool.connect(machine, machine, {files, "of no job"});
  EXPECT_THAT(pool.copies.needed_on("a"), ElementsAre(files));
  pool.ask("j", 0);
  EXPECT_THAT(pool.loans.lent("j"), SizeIs(2));
}

}  // namespace
}  // namespace muster::roles::server
