#include "wire/route.h"

#include <google/protobuf/text_format.h>
#include <gtest/gtest.h>

#include <string>
#include <utility>
#include <vector>

namespace muster::wire {
namespace {

pb::JobRow stored(const std::string& text) {
  pb::JobRow row;
  EXPECT_TRUE(google::protobuf::TextFormat::ParseFromString(text, &row));
  return row;
}

Route upload(ScoredBy scorer, bool uses_lm_eval, bool is_reported) {
  return {BuiltBy::kSubmitter, scorer, false, uses_lm_eval, is_reported};
}

TEST(Route, FollowsFromTheStoredFields) {
  const Route built_in{BuiltBy::kCatalog, ScoredBy::kPool, true, false, false};
  const std::string report = " result { tasks {} tasks { reported: true } }";
  const std::string local = "request { manifest: 'm' lm_eval { selection: 'ifeval' } }";
  const std::vector<std::pair<std::string, Route>> cases = {
      {"request { tasks: 'tinyMMLU' }", built_in},
      {"request { tasks: 'gsm8k' } manifest: 'm'", built_in},
      {"request { lm_eval { selection: 'ifeval' } } manifest: 'm'",
       {BuiltBy::kLmEval, ScoredBy::kLmEval, true, true, false}},
      {"request { tasks: 'gsm8k' manifest: 'm' }", upload(ScoredBy::kPool, false, false)},
      {"request { manifest: 'm' lm_eval { apply_chat_template: true } }",
       upload(ScoredBy::kPool, true, false)},
      {local, upload(ScoredBy::kClient, true, false)},
      {local + report, upload(ScoredBy::kClient, true, true)},
      {"request { manifest: 'm' lm_eval {} }" + report, upload(ScoredBy::kReporter, true, true)},
  };
  for (const auto& [text, route] : cases) EXPECT_EQ(route_of(stored(text)), route) << text;
}

TEST(Route, AnOpenJobTakesAppendsAndMayEndWithUnansweredItems) {
  for (const bool is_open : {false, true}) {
    pb::JobRow row = stored("request { manifest: 'm' }");
    row.mutable_request()->set_is_open(is_open);
    EXPECT_EQ(route_of(row).takes_appends(), is_open);
    EXPECT_EQ(route_of(row).streams_answers(), is_open);
    EXPECT_EQ(route_of(row).ends_by_itself(), !is_open);
    EXPECT_FALSE(has_all_answers(row));
    row.set_state(pb::JOB_STATE_DONE);
    EXPECT_EQ(has_all_answers(row), !is_open);
  }
}

TEST(Route, TellsWhoAnswered) {
  const Route pool = route_of(stored("request { manifest: 'm' }"));
  const Route served = route_of(stored("request { manifest: 'm' } model { served {} }"));
  const Route imported = route_of(stored("request { manifest: 'm' } is_imported: true"));
  EXPECT_TRUE(pool.records_settings() && !pool.sends_messages());
  EXPECT_TRUE(served.records_settings() && served.sends_messages());
  EXPECT_TRUE(!imported.records_settings() && !imported.sends_messages());
}

TEST(Route, ATaskHasItsOwn) {
  const pb::JobRow row = stored(
      "request { lm_eval {} } result { tasks {} tasks { gated: true } tasks { uploaded: true } }");
  const auto of_task = [&](int i) { return route_of(row.request(), row.result().tasks(i)); };
  EXPECT_TRUE(of_task(1).is_rankable);
  EXPECT_EQ(of_task(2), upload(ScoredBy::kPool, true, false));
}

}  // namespace
}  // namespace muster::wire
