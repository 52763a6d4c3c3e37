#include "web/json/citation.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace muster::web {
namespace {

using testing::HasSubstr;

std::string cited(const pb::JobRow& run) { return citation_json(run, {}, "").at("text"); }

TEST(CitationTest, ReportsTheVotesAndClassesThatTheItemsHad) {
  pb::JobRow run;
  run.mutable_request()->set_redundancy(2);
  pb::TaskResult& task = *run.mutable_result()->add_tasks();
  task.add_numeric_classes("used");
  task.set_items(10);
  task.set_wanted_votes(2);
  task.set_least_votes(2);
  EXPECT_THAT(cited(run), HasSubstr(", 2 votes per item, numeric class used,"));
  task.set_least_votes(1);
  task.set_items_below(10);
  EXPECT_THAT(cited(run), HasSubstr(", 1 vote per item,"));
  task.set_items_below(3);
  EXPECT_THAT(cited(run), HasSubstr(", at least 1 vote per item (2 on 7 of 10 items),"));
}

TEST(CitationTest, ALocalRunHasNoLinkAndClaimsNoPool) {
  pb::JobRow run;
  const Json local = citation_json(run, {}, std::nullopt);
  EXPECT_THAT(local.at("text").get<std::string>(), HasSubstr("; computed with muster, "));
  EXPECT_THAT(local.dump(), testing::Not(testing::ContainsRegex("url|/jobs/|pool")));
  run.set_is_imported(true);
  EXPECT_THAT(citation_json(run, {}, std::nullopt).dump(), testing::Not(HasSubstr("computed")));
}

TEST(CitationTest, AFolderIsNotCitedAsAHubModel) {
  pb::JobRow run;
  run.mutable_model()->set_name("gpt2");
  run.mutable_model()->set_commit("abcd");
  run.mutable_model()->set_path("/models/gpt2");
  EXPECT_THAT(cited(run), testing::StartsWith("./gpt2 (folder with digest abcd,"));
}

}  // namespace
}  // namespace muster::web
