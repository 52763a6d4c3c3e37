#include "roles/coordinator/results/finish_message.h"

#include <gtest/gtest.h>

#include "wire/bounds.h"
#include "wire/envelope.h"

namespace muster::roles::coordinator {
namespace {

TEST(FinishMessage, AResultThatTheServerWouldDropBecomesAFailure) {
  Report report;
  report.note_event({}, "a1", "crashed");
  for (const bool fits : {true, false}) {
    pb::Finish finish;
    finish.mutable_result()->add_numeric_classes(
        std::string(fits ? kMaxEnvelopeBytes : kMaxMessageBytes, 'x'));
    const pb::Envelope sent = finish_message({}, {}, finish, report);
    EXPECT_EQ(sent.finish().has_result(), fits);
    EXPECT_EQ(sent.finish().has_failure(), !fits);
    EXPECT_EQ(sent.finish().events_size(), 1);
  }
}

}  // namespace
}  // namespace muster::roles::coordinator
