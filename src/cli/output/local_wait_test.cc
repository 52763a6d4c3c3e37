#include "cli/output/local_wait.h"

#include <gtest/gtest.h>

#include "base/cause.h"

namespace muster::cli {
namespace {

std::string local_words_of(Cause cause, const std::string& text) {
  pb::JobRow row;
  row.set_reason(text);
  row.set_cause(to_string(cause));
  return local_wait_words(row);
}

TEST(LocalWait, FollowsTheCauseWhateverTheWording) {
  EXPECT_EQ(local_words_of(Cause::kNoFreeMachine, "all are busy"), "");
  EXPECT_EQ(local_words_of(Cause::kSavingAnswers, "storing"), "saving the answers");
  EXPECT_EQ(local_words_of(Cause::kLoadingModel, "they load"), "loading the model");
  EXPECT_EQ(local_words_of(Cause::kLoadingModel, "they load: 12 of 98 MB"),
            "loading the model: 12 of 98 MB");
  EXPECT_EQ(local_words_of(Cause::kMachineUnable, "machine 8ca2: a: b"), "a: b");
  EXPECT_EQ(local_words_of(Cause::kNone, "machines are odd: yes"), "machines are odd: yes");
  EXPECT_EQ(local_words_of(Cause::kSavingAnswers, ""), "") << "it no longer waits";
}

}  // namespace
}  // namespace muster::cli
