#include "wire/failure.h"

#include <gtest/gtest.h>

namespace muster::wire {
namespace {

TEST(Failure, IsTheErrorThatItWas) {
  for (const Code code : {Code::kInvalidArgument, Code::kUnsupported, Code::kNotFound,
                          Code::kUnavailable, Code::kTryLater, Code::kPermission, Code::kDisk,
                          Code::kDataLoss, Code::kFailed, Code::kInterrupted}) {
    const Error back = to_error(to_failure({code, "so it was"}));
    EXPECT_EQ(back.code, code) << to_string(code);
    EXPECT_EQ(back.message, "so it was");
  }
}

TEST(Failure, AWordThatIsNotKnownIsAFailure) {
  EXPECT_EQ(to_code("of a later version"), Code::kFailed);
  EXPECT_EQ(to_code(""), Code::kFailed);
}

TEST(Failure, TheCauseDoesNotDependOnTheText) {
  for (uint8_t value = 0; !to_string(Cause{value}).empty(); ++value) {
    const Error back =
        to_error(to_failure({Code::kTryLater, "full; try again later", Cause{value}, 7}));
    EXPECT_EQ(back.in("somewhere").cause, Cause{value});
    EXPECT_EQ(back.in("somewhere").retry_after_s, 7u);
  }
  EXPECT_EQ(to_cause("of a later release"), Cause::kNone);
}

}  // namespace
}  // namespace muster::wire
