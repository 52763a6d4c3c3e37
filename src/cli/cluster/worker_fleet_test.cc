#include "cli/cluster/worker_fleet.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <unistd.h>

namespace muster::cli {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;
using Phase = BatchJob::Phase;

// A job's id is its index in `jobs`.
struct FakeQueue final : BatchQueue {
  Result<std::string> submit(size_t slot) override {
    if (jobs.size() >= capacity) return fail(refusal, "over the limit");
    slots.push_back(slot);
    jobs.push_back({std::to_string(jobs.size()), Phase::kPending, "", "Priority"});
    return jobs.back().id;
  }
  Result<std::vector<BatchJob>> list() override {
    ++lists;
    if (is_down) return fail(Code::kTryLater, "down");
    return jobs;
  }
  Status cancel(const std::vector<std::string>& ids) override {
    for (const std::string& id : ids) jobs.at(std::stoul(id)).phase = Phase::kStopped;
    return {};
  }
  Status close() override { return {}; }
  std::vector<BatchJob> jobs;
  std::vector<size_t> slots;
  size_t capacity = 1000, lists = 0;
  bool is_down = false;
  Code refusal = Code::kUnsupported;
};

class WorkerFleetTest : public testing::Test {
 protected:
  void SetUp() override {
    for (size_t i = 0; i < 3; ++i)
      std::filesystem::create_directories(WorkerSlot::at(folder_, i).folder);
  }
  void TearDown() override { std::filesystem::remove_all(folder_); }

  Status run(int duration_s, uint64_t missing) {
    pb::Demand demand;
    demand.set_wanted(missing);
    demand.set_missing(missing);
    for (int i = 0; i < duration_s; ++i) MUSTER_TRY_STATUS(fleet_.step(now_ += seconds(1), demand));
    return {};
  }
  void set(size_t job, Phase phase, WorkerStage stage) {
    queue_.jobs.at(job).phase = phase;
    WorkerSlot::at(folder_, queue_.slots.at(job)).report(stage);
  }

  Path folder_ = Path(testing::TempDir()) / ("muster-fleet-" + std::to_string(::getpid()));
  Instant now_{seconds(1000)};
  FakeQueue queue_;
  std::vector<std::string> notes_, warnings_;
  WorkerFleet fleet_{{folder_, 3, seconds(100), "login:1",
                      [this](const std::string& text) { notes_.push_back(text); },
                      [this](const std::string& text) { warnings_.push_back(text); }},
                     queue_};
};

TEST_F(WorkerFleetTest, FollowsTheDemandUpToTheLimit) {
  ASSERT_TRUE(run(60, 0));
  EXPECT_EQ(queue_.jobs.size() + queue_.lists, 0u);
  ASSERT_TRUE(run(60, 2));
  EXPECT_EQ(queue_.jobs.size(), 2u);
  set(0, Phase::kRunning, WorkerStage::kWorked);
  ASSERT_TRUE(run(600, 50));
  EXPECT_EQ(notes_.back(), "1 worker running, 2 pending (Priority)");
  EXPECT_LT(queue_.lists, 60u);
  ASSERT_TRUE(run(90, 0));
  EXPECT_EQ(queue_.jobs[1].phase, Phase::kPending);
  ASSERT_TRUE(run(60, 0));
  EXPECT_EQ(notes_.back(), "1 worker running");
}

TEST_F(WorkerFleetTest, ReusesASlotOnlyAfterItsJobHasEnded) {
  ASSERT_TRUE(run(1, 9));
  set(0, Phase::kCompleting, WorkerStage::kWorked);
  set(1, Phase::kStopped, WorkerStage::kSubmitted);
  set(2, Phase::kExited, WorkerStage::kWorked);
  queue_.is_down = true;
  ASSERT_TRUE(run(60, 9));
  EXPECT_EQ(queue_.jobs.size(), 3u);
  queue_.is_down = false;
  ASSERT_TRUE(run(15, 9));
  EXPECT_THAT(queue_.slots, ElementsAre(0, 1, 2, 1, 2));
  EXPECT_THAT(warnings_, ElementsAre("down; retrying"));
}

TEST_F(WorkerFleetTest, FailsIfNoWorkerReachesTheServer) {
  ASSERT_TRUE(run(1, 9));
  for (size_t job = 0; job < 3; ++job) set(job, Phase::kFailed, WorkerStage::kUnreachable);
  const Status status = run(15, 9);
  ASSERT_FALSE(status);
  EXPECT_THAT(status.error().message, HasSubstr("cannot reach the server at login:1"));
  EXPECT_TRUE(warnings_.empty());
}

TEST_F(WorkerFleetTest, OnlyWarnsOfFailuresAfterAWorkerHasAnswered) {
  ASSERT_TRUE(run(1, 9));
  set(0, Phase::kFailed, WorkerStage::kSubmitted);
  set(1, Phase::kFailed, WorkerStage::kUnreachable);
  set(2, Phase::kFailed, WorkerStage::kWorked);
  ASSERT_TRUE(run(30, 9));
  EXPECT_EQ(warnings_.size(), 3u);
  EXPECT_EQ(queue_.jobs.size(), 6u);
}

TEST_F(WorkerFleetTest, BacksOffFromAJobThatItsWorkersCannotServe) {
  for (int minute = 0; minute < 120; ++minute) {
    ASSERT_TRUE(run(60, 1));
    set(queue_.jobs.size() - 1, Phase::kExited, WorkerStage::kConnected);
  }
  const size_t submitted = queue_.jobs.size();
  EXPECT_LT(submitted, 8u);
  ASSERT_TRUE(run(1, 0) && run(1, 1));
  EXPECT_EQ(queue_.jobs.size(), submitted + 1);
}

TEST_F(WorkerFleetTest, ATemporaryPoolDoesNotWaitForUselessWorkers) {
  const auto ignore = [](const std::string&) {};
  WorkerFleet fleet({folder_, 1, seconds(100), "", ignore, ignore, true}, queue_);
  pb::Demand demand;
  demand.set_wanted(1);
  demand.set_missing(1);
  ASSERT_TRUE(fleet.step(now_, demand));
  set(0, Phase::kExited, WorkerStage::kConnected);
  const Status status = fleet.step(now_ + WorkerFleet::kMaxPoll, demand);
  ASSERT_FALSE(status);
  EXPECT_THAT(status.error().message, HasSubstr("without answering anything"));
}

TEST_F(WorkerFleetTest, UsesWhatASubmitLimitAllows) {
  queue_.capacity = 0;
  EXPECT_FALSE(run(1, 9));
  queue_.capacity = 1;
  ASSERT_TRUE(run(600, 9));
  EXPECT_THAT(warnings_, ElementsAre(HasSubstr("over the limit")));
}

TEST_F(WorkerFleetTest, CancelsAJobWhoseIdItNeverReceived) {
  ASSERT_TRUE(queue_.submit(0) && run(5, 1));
  EXPECT_EQ(queue_.jobs[0].phase, Phase::kStopped);
  EXPECT_EQ(queue_.jobs[1].phase, Phase::kPending);
}

TEST_F(WorkerFleetTest, WaitsForAClosedPartition) {
  queue_.capacity = 0;
  queue_.refusal = Code::kUnavailable;
  ASSERT_TRUE(run(200, 1));
  EXPECT_EQ(warnings_.size(), 1U);
  queue_.capacity = 1;
  ASSERT_TRUE(run(61, 1));
  EXPECT_EQ(queue_.jobs.size(), 1U);
}

TEST_F(WorkerFleetTest, AHeldWorkerGetsAdviceOnceAndIsNotAwaited) {
  ASSERT_TRUE(run(1, 2));
  set(0, Phase::kRunning, WorkerStage::kWorked);
  ASSERT_TRUE(run(30, 1));
  EXPECT_TRUE(fleet_.has_queued_workers());
  queue_.jobs[1].advice = "release it";
  ASSERT_TRUE(run(60, 1));
  EXPECT_FALSE(fleet_.has_queued_workers());
  EXPECT_THAT(warnings_, ElementsAre(HasSubstr("release it")));
}

class OwnNodesTest : public WorkerFleetTest {
 protected:
  Status run_nodes(int duration_s, uint64_t missing = 9) {
    pb::Demand demand;
    demand.set_wanted(missing);
    demand.set_missing(missing);
    for (int i = 0; i < duration_s; ++i) {
      for (size_t job = 0; job < queue_.jobs.size(); ++job) {
        if (!dead_.contains(queue_.slots[job])) continue;
        queue_.jobs[job].phase = Phase::kFailed;
        queue_.jobs[job].failure = dead_.at(queue_.slots[job]);
      }
      MUSTER_TRY_STATUS(nodes_.step(now_ += seconds(1), demand));
    }
    return {};
  }

  std::map<size_t, Error> dead_;
  WorkerFleet nodes_{{.folder = folder_,
                      .limit = 3,
                      .idle_time = seconds(100),
                      .server = "",
                      .note = [](const std::string&) {},
                      .warn = [this](const std::string& text) { warnings_.push_back(text); },
                      .is_temporary_pool = true,
                      .has_own_nodes = true},
                     queue_};
};

TEST_F(OwnNodesTest, AllStartWithoutDemandAndWaitUntilOneHasConnected) {
  ASSERT_TRUE(run_nodes(600, 0));
  EXPECT_THAT(queue_.slots, ElementsAre(0, 1, 2));
  EXPECT_EQ(queue_.jobs[2].phase, Phase::kPending);
}

TEST_F(OwnNodesTest, ADeadNodeIsNamedOnceAndHidesNoOther) {
  dead_[0] = {Code::kUnavailable, "a: down"};
  ASSERT_TRUE(run_nodes(1));
  set(1, Phase::kRunning, WorkerStage::kWorked);
  ASSERT_TRUE(run_nodes(600, 1));
  EXPECT_THAT(warnings_, ElementsAre("a: down"));
  EXPECT_THAT(std::ranges::count(queue_.slots, 0), testing::AllOf(testing::Gt(9), testing::Lt(20)));
  set(2, Phase::kExited, WorkerStage::kWorked);
  ASSERT_TRUE(run_nodes(2, 1));
  EXPECT_EQ(std::ranges::count(queue_.slots, 2), 2);
}

TEST_F(OwnNodesTest, WithoutAnyNodeEachCauseIsToldAtOnce) {
  dead_ = {{0, {Code::kUnavailable, "a: down"}},
           {1, {Code::kUnsupported, "b: full"}},
           {2, {Code::kUnsupported, "b: full"}}};
  const Status status = run_nodes(2);
  ASSERT_FALSE(status);
  EXPECT_EQ(status.error().message, "no node can run the job");
  EXPECT_THAT(warnings_, ElementsAre("a: down", "b: full"));
}

TEST_F(OwnNodesTest, NodesThatNeverConnectedAreNotAwaited) {
  dead_[0] = dead_[1] = {Code::kUnavailable, "unknown"};
  ASSERT_TRUE(run_nodes(1));
  set(2, Phase::kRunning, WorkerStage::kConnected);
  ASSERT_TRUE(run_nodes(1));
  dead_[2] = {Code::kUnsupported, "full"};
  EXPECT_FALSE(run_nodes(1));
}

TEST_F(OwnNodesTest, AJobOutlastsAShortOutageOfAllNodes) {
  ASSERT_TRUE(run_nodes(1));
  set(0, Phase::kRunning, WorkerStage::kWorked);
  ASSERT_TRUE(run_nodes(1));
  for (size_t slot = 0; slot < 3; ++slot) dead_[slot] = {Code::kUnavailable, "lost"};
  ASSERT_TRUE(run_nodes(100));
  const Status status = run_nodes(30);
  ASSERT_FALSE(status);
  EXPECT_THAT(status.error().message, HasSubstr("same command to resume"));
}

}  // namespace
}  // namespace muster::cli
