#include "roles/mailer/rush.h"

#include <gtest/gtest.h>

namespace muster::roles::mailer {
namespace {

constexpr int64_t kStartMs = 1'795'600'000'000, kMorningMs = kStartMs + 5'000'000;

class RushTest : public ::testing::Test {
 protected:
  // Of a kind of which one comes at once.
  Rush::When next(const std::string& user, int64_t now_ms, const char* how = "at-once",
                  const char* kind = "machine_silent") {
    return rush_.next({user, "Ada", "ada@example.org", "", kMorningMs}, *mail::find_kind(kind), how,
                      now_ms);
  }

 private:
  Rush rush_;
};

TEST_F(RushTest, FurtherOnesComeTogetherAtTheEndOfTheirTenMinutes) {
  EXPECT_EQ(next("u1", kStartMs).together, "");
  const Rush::When second = next("u1", kStartMs + 1), third = next("u1", kStartMs + 2);
  EXPECT_EQ(second.due_ms, kStartMs + Rush::kWindowMs);
  EXPECT_NE(second.together, "");
  EXPECT_EQ(third.together, second.together);
  EXPECT_EQ(next("u1", second.due_ms).together, "") << "then it begins anew";
}

TEST_F(RushTest, ReadersAndKindsAreCountedApart) {
  next("u1", kStartMs);
  EXPECT_EQ(next("u2", kStartMs).due_ms, kStartMs);
  EXPECT_EQ(next("u1", kStartMs, "at-once", "machine_back").due_ms, kStartMs);
  EXPECT_NE(next("u1", kStartMs).together, next("u2", kStartMs).together);
}

TEST_F(RushTest, DailyOnesComeTogetherInTheMorning) {
  const Rush::When first = next("u1", kStartMs, "daily");
  EXPECT_EQ(first.due_ms, kMorningMs);
  EXPECT_NE(first.together, "");
  EXPECT_EQ(next("u1", kStartMs + Rush::kWindowMs, "daily").together, first.together);
}

// Else what was one of many would wait until it is that late again.
TEST_F(RushTest, DoesNotLastWhenTheClockIsSetBack) {
  constexpr int64_t kWrongMs = kStartMs + Rush::kDayMs;
  EXPECT_EQ(next("u1", kWrongMs).due_ms, kWrongMs);
  EXPECT_EQ(next("u1", kStartMs).due_ms, kStartMs);
}

}  // namespace
}  // namespace muster::roles::mailer
