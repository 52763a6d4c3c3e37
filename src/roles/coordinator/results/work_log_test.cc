#include "roles/coordinator/results/work_log.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <cmath>
#include <tuple>
#include <vector>

#include "roles/coordinator/state/situation_stage.h"

namespace muster::roles::coordinator {
namespace {

class WorkLogTest : public SituationStage {
 protected:
  Report report;
  WorkLog log{now, 2, situation(), report};
  pb::JobResult result;
};

TEST_F(WorkLogTest, NamesAMachineThatHeldLeasesAndNeverAnswered) {
  ready({"a1", "b1", "c1"});
  for (const char* name : {"a1", "b1"}) {
    hold(name, {0});
    log.on_leases_changed(now, name);
  }
  vote(0, "a1");
  EXPECT_EQ(log.activity(now, {}).machines(), 2U);
  log.add_timeline(now + seconds(10), now, result);
  pb::JobProgress progress;
  report.add_events(now + seconds(10), progress);
  ASSERT_EQ(progress.events_size(), 1);
  EXPECT_EQ(progress.events(0).machine(), "b1");
}

TEST_F(WorkLogTest, CountsTheTimeOfBuildingTheRequests) {
  log.on_frozen(now + seconds(9), true);
  log.add_timeline(now + seconds(10), now + seconds(9), result);
  EXPECT_EQ(result.timeline().limit(), "limited by building the requests with lm-eval");
}

// One machine generates batches of 16 texts. The parameters are the number of texts, and the
// exponent that skews their lengths: with 0, all reach the token limit.
class TimeLeftTest : public SituationStage,
                     public testing::WithParamInterface<std::tuple<size_t, int>> {
 protected:
  static constexpr uint32_t kLimit = 2000, kTokensPerSecond = 50;
  static constexpr size_t kBatch = 16;
  struct Second {
    pb::Activity shown;
    uint64_t tokens = 0;  // Generated so far.
  };

  TimeLeftTest()
      : SituationStage({.redundancy = 1, .items = std::get<0>(GetParam()), .max_tokens = kLimit}) {}

  std::vector<Second> generate() {
    ready({"a1"});
    std::vector<Second> history;
    uint64_t tokens = 0;
    for (fill_batch(); !batch_.empty(); fill_batch()) {
      pb::EngineLoad load;
      load.set_running_texts(static_cast<uint32_t>(batch_.size()));
      machines.speeds.note_load("a1", load);
      history.push_back({log_.activity(now, {}), tokens});
      now += seconds(1);
      tokens += batch_.size() * kTokensPerSecond;
      for (const Text& text : batch_) {
        if (text.end <= now) finish(text);
      }
      std::erase_if(batch_, [&](const Text& text) { return text.end <= now; });
    }
    return history;
  }

 private:
  struct Text {
    uint32_t index = 0, duration_s = 0;
    LeaseId lease;
    Instant end;
  };

  void fill_batch() {
    for (; batch_.size() < kBatch && next_ < items.size(); ++next_) {
      const double draw = static_cast<double>(1 + rng_.below(1000)) / 1000;
      const double length = kLimit * std::pow(draw, std::get<1>(GetParam()));
      const auto duration_s = static_cast<uint32_t>(std::ceil(length / kTokensPerSecond));
      Lease lease{.machine = "a1", .granted = now};
      lease.add(items[next_]);
      batch_.push_back(
          {next_, duration_s, leases.add(std::move(lease)), now + seconds(duration_s)});
    }
  }
  void finish(const Text& text) {
    machines.speeds.note_answer("a1", items[text.index].bytes);
    machines.speeds.note_text(
        "a1", {.tokens = text.duration_s * kTokensPerSecond, .time = seconds(text.duration_s)});
    (void)leases.end(text.lease);
    settle(text.index);
  }

  Report report_;
  WorkLog log_{now, 1, situation(), report_};
  Rng rng_{7};
  std::vector<Text> batch_;
  uint32_t next_ = 0;
};

INSTANTIATE_TEST_SUITE_P(Lengths, TimeLeftTest,
                         testing::Combine(testing::Values<size_t>(6, 16, 40, 100, 600, 2000),
                                          testing::Values(0, 1, 4)));

TEST_P(TimeLeftTest, IsWithinAFactorOfTwoInTheSecondHalfOrNotShown) {
  const std::vector<Second> history = generate();
  size_t shown = 0;
  double worst = 1;
  for (size_t i = 0; i < history.size(); ++i) {
    const pb::Activity& activity = history[i].shown;
    const bool is_half_done = 2 * history[i].tokens >= history.back().tokens ||
                              2 * activity.answered() >= std::ssize(items);
    if (!is_half_done || !activity.has_seconds_left()) continue;
    const double ratio = activity.seconds_left() / static_cast<double>(history.size() - i);
    worst = std::max({worst, ratio, 1 / ratio});
    ++shown;
  }
  EXPECT_LE(worst, 2);
  EXPECT_GE(shown, items.size() > 30 * kBatch ? history.size() / 4 : 0);
}

}  // namespace
}  // namespace muster::roles::coordinator
