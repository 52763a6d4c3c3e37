// Searching a run's items, and listing those that differ between two runs.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "web/api/run_task.h"
#include "web/paged_runs_stage_for_test.h"

namespace muster::web {
namespace {

using testing::HasSubstr;
using testing::Not;

class ItemListsTest : public PagedRunsStage {};

TEST_P(ItemListsTest, AComparisonHasBothTextsWithinABoundForThoseWhoMayReadThem) {
  add("Ada");
  Answered thoughtful = graded_sums({pb::MISS_NONE});
  const std::string thinking = std::string(50'000, 't') + "secret</think>";
  thoughtful.responses[0].set_text(thinking + "Café: 18 " + std::string(50'000, 'x'));
  thoughtful.responses[0].set_answer_offset(static_cast<uint32_t>(thinking.size()));
  pb::JobRow thinker = upload(kSecond);
  thinker.mutable_request()->set_think_end_token("</think>");
  save(upload(kFirst), {graded_sums({pb::MISS_WRONG_ANSWER})});
  save(thinker, {thoughtful});
  const std::string path = std::string("/compare?by=muster&a=") + kFirst + ".1&b=" + kSecond + ".1";
  const Said said = get(path, sign_in("Ada"));
  const Json item = said.json()["items"].at(0), &a = item.at("a").at("text"),
             &b = item.at("b").at("text");
  EXPECT_EQ(a.at("marked"),
            (Json{{"before", "Café: "}, {"answer", "18"}, {"after", " €, secret"}}));
  EXPECT_EQ(a.at("right"), false);
  EXPECT_EQ(a.at("grade").at("cause"), "wrong_answer");
  EXPECT_EQ(a.at("is_shortened"), false);
  EXPECT_EQ(b.at("right"), true);
  EXPECT_EQ(b.at("marked").at("answer"), "18");
  EXPECT_THAT(b.at("thinking").dump(), HasSubstr("ttsecret"));
  EXPECT_EQ(b.at("is_shortened"), true);
  EXPECT_LT(said.body.size(), 10'000);
  const Said hidden = get(path);
  EXPECT_EQ(hidden.json()["items"].at(0)["b"]["right"], true);
  EXPECT_THAT(hidden.body, Not(testing::AnyOf(HasSubstr("secret"), HasSubstr("Café"))));
}

TEST_P(ItemListsTest, ASearchCoversManyPagesButAListOfLongPromptsIsShort) {
  eval::Document large = secret_question();
  large.doc["padding"] = std::string(wire::kMostPageBytes / 2, 'x');  // One item per page.
  std::vector<eval::Document> documents(66, large);
  documents.back().context = "The Needle?";
  save(done_run(kFirst), {{task_with("piqa", documents), likelihoods({-2, -1})}});
  const Json found = of_run("/items/piqa?q=needle");
  ASSERT_EQ(found["items"].size(), 1) << found;
  EXPECT_EQ(found["items"][0]["number"], 65);
  EXPECT_EQ(found["items"][0]["match"], Json::parse(R"({"in": "prompt",
    "marked": {"before": "The ", "answer": "Needle", "after": "?"}})"));
  EXPECT_EQ(found["next"], nullptr);
  const Json first = of_run("/items/piqa");
  ASSERT_EQ(first["items"].size(), 64);
  const Json rest = of_run("/items/piqa?cursor=" + first["next"].get<std::string>());
  ASSERT_EQ(rest["items"].size(), 2);
  EXPECT_EQ(rest["items"][0]["number"], 64);
}

TEST_P(ItemListsTest, ASearchFindsAnswersAndTargetsWithinAVerdictOrCause) {
  save(done_run(kFirst), {graded_sums({pb::MISS_NONE, pb::MISS_NO_ANSWER, pb::MISS_NONE})});
  const Json answers = of_run("/items/gsm8k?q=CAF%C3%A9&only=no_answer")["items"];
  ASSERT_EQ(answers.size(), 1);
  EXPECT_EQ(answers[0]["number"], 1);
  EXPECT_EQ(answers[0]["match"]["in"], "answer");
  EXPECT_EQ(answers[0]["match"]["marked"]["answer"], "Café");
  const Json targets = of_run("/items/gsm8k?q=%23%23%2018&only=wrong")["items"];
  ASSERT_EQ(targets.size(), 3);
  EXPECT_EQ(targets[2]["match"]["in"], "target");
  EXPECT_EQ(of_run("/items/gsm8k?q=caf&only=right")["items"], Json::array());
}

TEST_P(ItemListsTest, AllChangedAnswersAreListedInBothDirections) {
  std::vector in_a(700, pb::MISS_NONE), in_b = in_a;
  std::vector<size_t> changed, listed;
  for (size_t number = 0; number < in_a.size(); ++number) {
    if (number % 2 == 0) in_a[number] = pb::MISS_NO_ANSWER;
    if (number % 3 == 0) in_b[number] = pb::MISS_WRONG_ANSWER;
    if ((number % 2 == 0) != (number % 3 == 0)) changed.push_back(number);
  }
  save(done_run(kFirst), {graded_sums(in_a)});
  save(done_run(kSecond), {graded_sums(in_b)});
  const std::string path = std::string("/compare?by=muster&only=changed&limit=200&a=") + kFirst +
                           ".1&b=" + kSecond + ".1";
  for (Json page = get(path).json();;
       page = get(path + "&cursor=" + page["next"].get<std::string>()).json()) {
    for (const Json& item : page.at("items")) listed.push_back(item["number"].get<size_t>());
    if (page["next"].is_null()) break;
  }
  EXPECT_EQ(listed, changed);
}

TEST_P(ItemListsTest, AComparisonOfChoicesHasTheirTexts) {
  save(done_run(kFirst), {{task_with("piqa", {secret_question()}), likelihoods({-2, -1})}});
  save(done_run(kSecond), {{task_with("piqa", {secret_question()}), likelihoods({-1, -2})}});
  const Json said =
      get(std::string("/compare?only=changed&a=") + kFirst + ".1&b=" + kSecond + ".1").json();
  EXPECT_EQ(said["items"].at(0)["gold_text"], " secret two");
  EXPECT_EQ(said["items"].at(0)["b"]["chosen_text"], " secret one");
}

TEST_P(ItemListsTest, ARunIsComparedWithTheBeginningOfALongerOne) {
  eval::Document other = secret_question();
  other.doc["question"] = "Another?";
  save(done_run(kFirst), {{task_with("piqa", {secret_question()}), likelihoods({-2, -1})}});
  save(done_run(kSecond), {{task_with("piqa", {secret_question(), other}), likelihoods({-1, -2})}});
  const Json said = get(std::string("/compare?a=") + kFirst + ".1&b=" + kSecond + ".1").json();
  EXPECT_EQ(said["common"], 1) << said;
  EXPECT_EQ(said["counts"]["only_a"], 1);
}

INSTANTIATE_TEST_SUITE_P(Databases, ItemListsTest,
                         testing::Values(io::Kind::kSqlite, io::Kind::kPostgres), io::name_of_kind);

}  // namespace
}  // namespace muster::web
