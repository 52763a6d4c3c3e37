#include "roles/coordinator/results/timeline.h"

#include "roles/coordinator/state/situation_stage.h"

namespace muster::roles::coordinator {
namespace {

class TimelineTest : public SituationStage {};

TEST_F(TimelineTest, KeepsEachMachinesTimeWhenTheSlotsGrow) {
  ready({"a1", "b1"});
  vote(0, "b1");
  machines.back_off(now, "a1");
  Timeline timeline(now);
  timeline.set_busy(now, "a1", true);
  timeline.set_busy(now + milliseconds(1000), "a1", false);
  timeline.set_busy(now + milliseconds(1200), "b1", true);
  const pb::Timeline out =
      timeline.so_far(now + seconds(100), situation(), answers_by_machine(items));
  EXPECT_EQ(out.slot_ms(), 800u);
  EXPECT_EQ(out.machines(), 1u);
  ASSERT_EQ(out.rows_size(), 2);
  EXPECT_EQ(out.rows(0).machine(), "b1");
  EXPECT_EQ(out.rows(0).answers(), 1u);
  EXPECT_EQ(out.rows(0).busy(), (std::string{0, 50} + std::string(123, 100) + '\0'));
  EXPECT_EQ(out.rows(1).busy(), (std::string{100, 25} + std::string(124, 0)));
  EXPECT_EQ(out.rows(1).failures(), 1u);
  EXPECT_EQ(timeline.busy_time("a1"), seconds(1));
}

TEST_F(TimelineTest, AReportEndsNoLeaseAndEarlierAnswersGetARow) {
  ready({"a1"});
  Timeline timeline(now);
  timeline.set_busy(now, "a1", true);
  EXPECT_EQ(timeline.so_far(now + seconds(1), situation(), {}).length_ms(), 1000);
  const pb::Timeline out = timeline.so_far(now + seconds(2), situation(), {{"gone", 7}});
  EXPECT_EQ(timeline.busy_time("a1"), seconds(2));
  ASSERT_EQ(out.rows_size(), 2);
  EXPECT_EQ(out.rows(0).machine(), "gone");
  EXPECT_EQ(out.rows(0).answers(), 7U);
}

TEST_F(TimelineTest, TrustedWorkersOfOneHostCountOnceEvenAfterAMove) {
  const auto count_with = [&](const std::map<std::string, std::string>& hosts) {
    pb::Lend lend;
    for (const auto& [name, host] : hosts) {
      pb::Loan& loan = *lend.add_loans();
      loan.set_machine(name);
      loan.set_owner(host);
      loan.set_trusted(name.starts_with('t'));
    }
    (void)machines.arrive(now, lend, effects);
    return Timeline(now)
        .so_far(now, situation(), {{"t1", 1}, {"t2", 1}, {"u1", 1}, {"u2", 1}})
        .machines();
  };
  EXPECT_EQ(count_with({{"t1", "a"}, {"t2", "a"}, {"u1", "c"}, {"u2", "c"}}), 3U);
  EXPECT_EQ(count_with({{"t2", "b"}}), 4U);
}

}  // namespace
}  // namespace muster::roles::coordinator
