#include "roles/server/state/work_history.h"

#include <gtest/gtest.h>

#include <string>

#include "wire/bounds.h"

namespace muster::roles::server {
namespace {

constexpr int64_t kAcceptedMs = 1'000'000;

// One machine that is busy throughout, in slots of a second.
pb::Timeline busy_for(const std::string& machine, size_t length_s, uint32_t answers = 0) {
  pb::Timeline timeline;
  timeline.set_slot_ms(1000);
  timeline.set_length_ms(static_cast<int64_t>(length_s) * 1000);
  timeline.set_limit("limited by speed");
  pb::MachineWork& work = *timeline.add_rows();
  work.set_machine(machine);
  work.set_answers(answers);
  work.set_busy(std::string(length_s, 100));
  return timeline;
}

pb::JobRow run_under(uint64_t epoch) {
  pb::JobRow run;
  run.set_epoch(epoch);
  run.set_accepted_at_ms(kAcceptedMs);
  return run;
}

TEST(WorkHistory, JoinsTheAssignmentsAndNamesAnOutage) {
  pb::WorkHistory history;
  note_timeline(history, 1, busy_for("dead", 16), kAcceptedMs + 16'000);
  note_timeline(history, 1, busy_for("dead", 32), kAcceptedMs + 32'700);  // Delayed.
  begin_interruption(history, pb::Interruption::SERVER_DOWN, kAcceptedMs + 32'000);
  begin_interruption(history, pb::Interruption::COORDINATOR_LOST, kAcceptedMs + 95'500);
  end_interruption(history, kAcceptedMs + 96'000);
  const pb::Timeline whole =
      whole_timeline(history, run_under(2), busy_for("alive", 64, 9), kAcceptedMs + 160'000);
  EXPECT_EQ(whole.start_ms(), kAcceptedMs);
  EXPECT_EQ(whole.length_ms(), 160'000);
  EXPECT_EQ(whole.slot_ms(), 1600U);
  ASSERT_EQ(whole.rows_size(), 2);
  EXPECT_EQ(whole.rows(0).machine(), "alive");
  EXPECT_EQ(whole.rows(0).busy(), std::string(60, 0) + std::string(40, 100));
  EXPECT_EQ(whole.rows(1).busy(), std::string(20, 100) + std::string(80, 0));
  EXPECT_EQ(whole.interruptions_size(), 1) << "half a second without a coordinator is none";
  EXPECT_EQ(whole.limit(), "limited by an outage: the server or the coordinator was down for 64 s");
}

TEST(WorkHistory, BlamesTheQueueOnlyIfItTookMostOfTheRun) {
  const pb::Timeline last = busy_for("a", 10);
  EXPECT_EQ(whole_timeline({}, run_under(1), last, kAcceptedMs + 16'000).limit(), last.limit());
  EXPECT_EQ(whole_timeline({}, run_under(1), last, kAcceptedMs + 70'000).limit(),
            "limited by the wait for its turn, which took 60 s");
}

TEST(WorkHistory, StaysWithinItsBoundsWhateverIsReported) {
  pb::WorkHistory history;
  for (uint64_t epoch = 1; epoch <= 100; ++epoch) {
    pb::Timeline odd = busy_for("m" + std::to_string(epoch), 3);
    odd.set_length_ms(epoch % 2 == 0 ? INT64_MAX : INT64_MIN);
    odd.set_slot_ms(epoch % 3 == 0 ? 0 : UINT32_MAX);
    const int64_t now_ms = kAcceptedMs + static_cast<int64_t>(epoch) * 5000;
    note_timeline(history, epoch, odd, now_ms);
    begin_interruption(history, pb::Interruption::COORDINATOR_LOST, now_ms);
  }
  pb::Envelope envelope;
  *envelope.mutable_finish()->mutable_result()->mutable_timeline() =
      whole_timeline(history, run_under(101), busy_for("a", 1), 2 * kAcceptedMs);
  EXPECT_TRUE(wire::check_bounds(envelope));
}

}  // namespace
}  // namespace muster::roles::server
