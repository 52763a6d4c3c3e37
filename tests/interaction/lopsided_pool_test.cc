// One strong trusted machine with slow volunteers. Times are the stage's virtual ones.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <cmath>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "interaction/commands.h"
#include "sim/world/stand_in_tasks.h"
#include "wire/job_state.h"
#include "wire/results/notes.h"
#include "wire/runs/redundancy.h"

namespace muster::interaction {
namespace {

using testing::HasSubstr;
using testing::Not;

constexpr int kItems = 60;

// w1 is trusted and takes a second per item. Each volunteer takes the given seconds.
class LopsidedStage {
 public:
  explicit LopsidedStage(const std::vector<int>& volunteers, int trusted = 1) {
    run("pool workers=" + std::to_string(1 + volunteers.size()) +
        " trusted=" + std::to_string(trusted));
    for (size_t i = 0; i < volunteers.size(); ++i) {
      run("speed w" + std::to_string(i + 2) + " seconds_per_item=" + std::to_string(volunteers[i]));
    }
  }

  std::string run(const std::string& command) { return run_command(stage, command).value(); }

  void submit(const std::string& redundancy, const std::string& kind = "", int items = kItems) {
    pb::JobRequest request;
    request.set_model("/m" + kind);
    request.add_tasks("tinyMMLU");
    request.set_limit(items);
    request.set_quorum_wait_ms(30'000);
    wire::set_redundancy(redundancy, request);
    pb::ModelPin& pin = *request.mutable_directory_pin();
    pin.set_name(request.model().substr(1));
    pin.set_path(request.model());
    pin.set_commit(std::string(64, '1'));
    pin.set_dtype("float32");
    submitted_ = stage.now();
    stage.submit(request);
  }

  double seconds_to_first_score() {
    return seconds_until([](const pb::JobRow& row) { return row.has_unchecked(); });
  }
  double seconds_to_end() {
    return seconds_until([](const pb::JobRow&) { return false; });
  }

  Stage stage;

 private:
  double seconds_until(bool (*holds)(const pb::JobRow&)) {
    const Instant limit = stage.now() + seconds(3000);
    while (!wire::is_over(stage.row().state()) && !holds(stage.row()) && stage.now() < limit)
      stage.advance(milliseconds(500));
    EXPECT_LT(stage.now(), limit);
    return to_seconds(stage.now() - submitted_);
  }

  Instant submitted_{};
};

double seconds_alone(const std::string& kind, int items) {
  static std::map<std::pair<std::string, int>, double> known;
  const auto [entry, is_new] = known.try_emplace({kind, items});
  if (is_new) {
    LopsidedStage pool({});
    pool.submit("1", kind, items);
    entry->second = pool.seconds_to_end();
  }
  return entry->second;
}

struct LopsidedCase {
  std::string name, kind;
  std::vector<int> volunteers;
  int items = kItems;
};

class Lopsided : public testing::TestWithParam<LopsidedCase> {};

TEST_P(Lopsided, VolunteersDoNotDelayTheFirstScore) {
  const LopsidedCase& shape = GetParam();
  LopsidedStage pool(shape.volunteers);
  pool.submit("2", shape.kind, shape.items);
  EXPECT_LE(pool.seconds_to_first_score(), 1.1 * seconds_alone(shape.kind, shape.items));
  const pb::JobRow row = pool.stage.row();
  ASSERT_EQ(row.unchecked().tasks_size(), 1);
  EXPECT_TRUE(row.unchecked().tasks(0).provisional());
  EXPECT_EQ(row.unchecked().tasks(0).least_votes(), 1U);
  EXPECT_FALSE(row.has_partial());
}

TEST_P(Lopsided, ATrustedJobWaitsForFiveChecksAndLittleMore) {
  const LopsidedCase& shape = GetParam();
  LopsidedStage pool(shape.volunteers);
  pool.submit("trusted", shape.kind, shape.items);
  const double alone = seconds_alone(shape.kind, shape.items);
  const double checks_each = std::ceil(5.0 / static_cast<double>(shape.volunteers.size()));
  const double five_checks = checks_each * shape.volunteers[0] * alone / shape.items;
  EXPECT_LE(pool.seconds_to_end(), 1.1 * alone + five_checks);
  const pb::JobRow row = pool.stage.row();
  ASSERT_EQ(row.state(), pb::JOB_STATE_DONE);
  const pb::TaskResult& task = row.result().tasks(0);
  EXPECT_EQ(task.least_votes(), 1U);
  EXPECT_EQ(task.items_trusted_alone(), task.items_below());
}

INSTANTIATE_TEST_SUITE_P(
    Shapes, Lopsided,
    testing::Values(LopsidedCase{"scoring", "", {10}},
                    LopsidedCase{"scoring_with_three", "", {100, 100, 100}},
                    LopsidedCase{"texts", sim::kGeneratingModel, {10}},
                    LopsidedCase{"texts_with_three", sim::kGeneratingModel, {100, 100, 100}},
                    LopsidedCase{"long_texts", sim::kLongTextModel, {100}, 12}),
    [](const auto& shape) { return shape.param.name; });

TEST(ProvisionalScore, EqualsTheResultOfHonestMachinesAndEndsWithTheRun) {
  for (const char* kind : {"", sim::kGeneratingModel}) {
    LopsidedStage pool({10});
    pool.submit("2", kind, 20);
    pool.seconds_to_first_score();
    const pb::TaskResult first = pool.stage.row().unchecked().tasks(0);
    pool.run("kill c1");
    pool.run("restart c1");
    EXPECT_TRUE(pool.stage.row().has_unchecked());
    pool.seconds_to_end();
    const pb::JobRow row = pool.stage.row();
    EXPECT_FALSE(row.has_unchecked());
    EXPECT_EQ(row.result().tasks(0).metrics(0).value(), first.metrics(0).value());
    EXPECT_EQ(row.result().tasks(0).least_votes(), 2U);
    EXPECT_THAT(wire::whole_note(row.result().tasks(0)), Not(HasSubstr("provisional")));
  }
}

TEST(ProvisionalScore, TheResultSaysThatTheChecksChangedIt) {
  LopsidedStage pool({10, 10, 10}, 0);
  pool.run("lie w1");
  pool.run("speed w1 seconds_per_item=0.01");
  pool.submit("2", sim::kRollingModel, 6);
  pool.seconds_to_first_score();
  pool.seconds_to_end();
  ASSERT_TRUE(pool.stage.result_equals_alone());
  EXPECT_THAT(wire::whole_note(pool.stage.row().result().tasks(0)),
              HasSubstr("from its provisional"));
}

TEST(TrustedRedundancy, WithoutATrustedMachineMeansTwoVotes) {
  LopsidedStage pool({1}, 0);
  pool.submit("trusted", "", 10);
  pool.seconds_to_end();
  const pb::JobResult result = pool.stage.row().result();
  EXPECT_EQ(result.tasks(0).least_votes(), 2U);
  EXPECT_THAT(wire::whole_note(result), HasSubstr("meant two votes"));
}

TEST(TrustedRedundancy, FourTrustedMachinesShareTheItems) {
  LopsidedStage pool({1, 1, 1}, 4);
  pool.submit("trusted", "", 100);
  constexpr double kOwnChecks = 5;  // Seconds of each machine.
  EXPECT_LE(pool.seconds_to_end(), seconds_alone("", 100) / 3.5 + kOwnChecks);
}

TEST(TrustedRedundancy, OneWrongMachineOfThreeNeverDecidesAnItem) {
  for (const char* kind : {"", sim::kGeneratingModel}) {
    for (const std::string wrong : {"w1", "w2", "w3"}) {
      LopsidedStage pool({1, 1}, 3);
      pool.run("lie " + wrong);
      pool.submit("trusted", kind, 20);
      pool.seconds_to_end();
      ASSERT_EQ(pool.stage.row().state(), pb::JOB_STATE_DONE) << kind << " " << wrong;
      EXPECT_TRUE(pool.stage.result_equals_alone()) << kind << " " << wrong;
    }
  }
}

TEST(TrustedRedundancy, ACheckThatDiffersHoldsTheJobWithoutAThirdMachine) {
  LopsidedStage pool({4});
  pool.run("lie w1");
  pool.submit("trusted", "", 20);
  pool.seconds_to_end();
  EXPECT_EQ(pool.stage.row().state(), pb::JOB_STATE_FAILED);
}

TEST(TrustedRedundancy, AShortJobWaitsForFiveChecksOfASlowMachine) {
  for (const char* kind : {"", sim::kGeneratingModel}) {
    LopsidedStage pool({50});
    pool.submit("trusted", kind, 10);
    pool.seconds_to_end();
    EXPECT_EQ(pool.stage.row().result().tasks(0).items_trusted_alone(), 5) << kind;
  }
}

TEST(TrustedRedundancy, TheResultSaysHowManyChecksASlowMachineHasDone) {
  LopsidedStage pool({50});
  pool.submit("trusted", "", 300);
  pool.seconds_to_end();
  EXPECT_LE(pool.stage.row().result().tasks(0).items_below(), 300 - 5);
  EXPECT_THAT(wire::whole_note(pool.stage.row().result().tasks(0)),
              testing::ContainsRegex("[5-9] of [12][0-9] checks of trusted machines"));
}

// The volunteers are late and of other classes.
TEST(TrustedRedundancy, ACheckCatchesATrustedLiarAndReopensItsAnswers) {
  LopsidedStage pool({2, 2, 2});
  for (const std::string name : {"w2", "w3", "w4"}) {
    pool.run("class " + name + " is=" + name);
    pool.run("load " + name + " seconds=5");
  }
  pool.run("lie w1");
  pool.submit("trusted", sim::kGeneratingModel, 100);
  pool.seconds_to_end();
  ASSERT_EQ(pool.stage.row().state(), pb::JOB_STATE_DONE);
  EXPECT_EQ(pool.stage.row().result().tasks(0).items_trusted_alone(), 0);
  EXPECT_TRUE(pool.stage.result_equals_alone());
}

TEST(TrustedRedundancy, LoneAnswersOutlastTheirMachineAndTheCoordinator) {
  LopsidedStage pool({4, 4, 4});
  pool.submit("trusted", "", 40);
  pool.run("advance 20");
  pool.run("kill w1");
  pool.run("kill c1");
  pool.run("restart c1");
  pool.seconds_to_end();
  EXPECT_GT(pool.stage.row().result().tasks(0).items_trusted_alone(), 0);
  EXPECT_TRUE(pool.stage.result_equals_alone());
}

TEST(TrustedRedundancy, TheAnswersOfAMachineThatLosesItsTrustAreChecked) {
  LopsidedStage pool({4});
  pool.submit("trusted", "", 40);
  ASSERT_THAT(pool.run("advance 20"), testing::ContainsRegex("w1 +lease [0-9]+ done and stored"));
  pool.stage.distrust("w1");
  pool.seconds_to_end();
  ASSERT_EQ(pool.stage.row().state(), pb::JOB_STATE_DONE);
  EXPECT_EQ(pool.stage.row().result().tasks(0).items_trusted_alone(), 0);
  EXPECT_EQ(pool.stage.row().result().tasks(0).least_votes(), 2U);
}

TEST(TrustedRedundancy, ALoneAnswerIsOnlyTheFirstVoteOfALaterJob) {
  LopsidedStage pool({10});
  pool.submit("trusted", "", 20);
  pool.seconds_to_end();
  pool.stage.offer_for_reuse();
  pool.submit("2", "", 20);
  pool.seconds_to_end();
  const pb::TaskResult task = pool.stage.row().result().tasks(0);
  EXPECT_EQ(task.least_votes(), 2U);
  EXPECT_LT(task.reused(), 20);
}

TEST(NumericClass, AMachineWorksWhileOthersLoad) {
  LopsidedStage pool({1, 1}, 0);
  pool.run("load w2 seconds=100");
  pool.run("load w3 seconds=100");
  pool.submit("2", "", 10);
  EXPECT_LE(pool.seconds_to_first_score(), 12);
  pool.seconds_to_end();
  EXPECT_TRUE(pool.stage.result_equals_alone());
}

// The laptops have the job's first class.
TEST(NumericClass, ATrustedGpuDoesNotWaitForLaptopsOfAnotherClass) {
  for (const char* kind : {"", sim::kGeneratingModel}) {
    const double alone = seconds_alone(kind, kItems);
    for (const std::string redundancy : {"2", "trusted"}) {
      LopsidedStage pool({100, 100, 100});
      pool.run("class w1 is=gpu");
      pool.submit(redundancy, kind);
      EXPECT_LE(pool.seconds_to_first_score(), 1.1 * alone) << kind << " " << redundancy;
    }
  }
}

TEST(NumericClass, TheWrongTextsOfAnotherClassAreOutvotedAfterItsMachineHasLeft) {
  LopsidedStage pool({1, 1}, 0);
  pool.run("class w1 is=other");
  pool.run("lie w1");
  pool.run("load w2 seconds=5");
  pool.run("load w3 seconds=5");
  pool.submit("2", sim::kGeneratingModel, 2);
  pool.run("advance 4");
  pool.run("kill w1");
  pool.run("finish");
  EXPECT_TRUE(pool.stage.result_equals_alone());
}

}  // namespace
}  // namespace muster::interaction
