#include "roles/coordinator/results/finish_message.h"

#include <gtest/gtest.h>

#include "wire/bounds.h"
#include "wire/envelope.h"

namespace muster::roles::coordinator {
namespace {

TEST(FinishMessage, AResultThatAnOlderServerWouldDropBecomesAFailure) {
  pb::Finish finish;
  finish.mutable_result()->add_numeric_classes(std::string(kMaxEnvelopeBytes, 'x'));
  Report report;
  report.note_event({}, "a1", "crashed");
  for (const bool is_current : {true, false}) {
    const pb::Envelope sent = finish_message({}, {}, finish, report, is_current);
    EXPECT_EQ(sent.finish().has_result(), is_current);
    EXPECT_EQ(sent.finish().has_failure(), !is_current);
    EXPECT_EQ(sent.finish().events_size(), 1);
  }
}

}  // namespace
}  // namespace muster::roles::coordinator
