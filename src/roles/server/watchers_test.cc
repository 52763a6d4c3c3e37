#include "roles/server/watchers.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <string>

namespace muster::roles::server {
namespace {

// Who is told of a change of the job, in order.
std::string told(Watchers& watchers, const std::string& job) {
  pb::JobRow row;
  row.set_job(job);
  Effects effects;
  watchers.tell(row, "a word", effects);
  std::string out;
  for (const Send& send : effects.send) {
    EXPECT_EQ(send.envelope.to().role(), pb::ROLE_CLIENT);
    EXPECT_EQ(send.envelope.job_update().row().job(), job);
    EXPECT_EQ(send.envelope.job_update().message(), "a word");
    out += send.envelope.to().machine();
  }
  return out;
}

TEST(Watchers, HearOfTheirJobUntilItIsOver) {
  Watchers watchers;
  for (const char* client : {"b", "a", "b"}) watchers.add("j", client);
  watchers.add("k", "c");
  EXPECT_EQ(told(watchers, "j"), "ab");
  EXPECT_EQ(told(watchers, "another"), "");
  EXPECT_EQ(watchers.size(), 3u);
  watchers.end("j");
  EXPECT_EQ(told(watchers, "j"), "");
  EXPECT_EQ(watchers.size(), 1u);
}

pb::JobRow running_row(int tasks) {
  pb::JobRow row;
  row.set_job("j");
  row.set_state(pb::JOB_STATE_RUNNING);
  for (int i = 0; i < tasks; ++i) row.mutable_request()->add_tasks("task" + std::to_string(i));
  return row;
}

TEST(Watchers, SmallChangesAddUpToTheRow) {
  pb::JobRow row = running_row(300), seen;
  auto& scores = *row.mutable_partial()->mutable_tasks();
  for (int i = 1; i < 300; ++i) scores.Add()->set_task(row.request().tasks(i));
  Watchers watchers;
  Effects effects;
  const auto sent_bytes = [&] {
    const pb::JobUpdate& update = effects.send.back().envelope.job_update();
    wire::apply_update(update, seen);
    EXPECT_EQ(seen.DebugString(), row.DebugString());
    return update.ByteSizeLong();
  };
  watchers.add("j", "a");
  watchers.send_first(row, "a", effects);
  EXPECT_GT(sent_bytes(), 3000U);
  row.set_settled_items(5);
  watchers.tell_progress(row, effects);
  EXPECT_LT(sent_bytes(), 100U);
  scores.Add()->set_task("task0");
  std::rotate(scores.begin(), scores.end() - 1, scores.end());
  row.mutable_partial()->add_groups()->set_group("all");
  watchers.tell(row, "", effects);
  EXPECT_LT(sent_bytes(), 100U);
  scores[7].set_items(3);
  watchers.tell(row, "", effects);
  EXPECT_LT(sent_bytes(), 100U);
  scores.RemoveLast();
  watchers.tell(row, "", effects);
  EXPECT_GT(sent_bytes(), 3000U);
}

TEST(Watchers, StrangersCannotTakeAllPlacesAtAWideJob) {
  Watchers watchers;
  for (size_t i = 0; i < Watchers::kMaxOfWideJob; ++i) watchers.add("j", std::to_string(i));
  EXPECT_TRUE(watchers.has_room_at(running_row(256), {}));
  EXPECT_FALSE(watchers.has_room_at(running_row(257), {}));
  EXPECT_TRUE(watchers.has_room_at(running_row(257), wire::JobViewer::all_seeing()));
}

TEST(Watchers, HangUpOnWhateverTheyWatch) {
  Watchers watchers;
  for (const char* job : {"j", "k"}) watchers.add(job, "a");
  watchers.add("j", "b");
  watchers.hang_up("a");
  EXPECT_EQ(told(watchers, "j"), "b");
  EXPECT_EQ(told(watchers, "k"), "");
  EXPECT_EQ(watchers.size(), 1u);
}

TEST(Watchers, AreBoundedOfAllJobsTogether) {
  Watchers watchers;
  for (size_t i = 0; i < Watchers::kMost; ++i) {
    EXPECT_TRUE(watchers.has_room());
    watchers.add("j" + std::to_string(i % 7), std::to_string(i));
  }
  EXPECT_FALSE(watchers.has_room());
  watchers.hang_up("5");
  EXPECT_TRUE(watchers.has_room());
}

TEST(Watchers, HearThatAJobIsNotThereAfterAll) {
  Watchers watchers;
  for (const char* client : {"a", "b"}) watchers.add("j", client);
  Effects effects;
  watchers.fail("j", {Code::kTryLater, "the disk is full"}, effects);
  ASSERT_EQ(effects.send.size(), 2u);
  EXPECT_EQ(effects.send[0].envelope.to().machine(), "a");
  EXPECT_EQ(effects.send[1].envelope.job_update().failure().message(), "the disk is full");
  EXPECT_EQ(watchers.size(), 0u);
}

}  // namespace
}  // namespace muster::roles::server
