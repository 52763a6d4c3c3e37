// The grades of muster's scorers in items, lists, leaderboards and sweeps.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "web/paged_runs_stage_for_test.h"
#include "wire/results/notes.h"

namespace muster::web {
namespace {

using testing::HasSubstr;

class GradedRunsTest : public PagedRunsStage {};

TEST_P(GradedRunsTest, AGradeMarksItsAnswerWhereItsOffsetsFitTheText) {
  Answered sums = graded_sums({pb::MISS_NONE, pb::MISS_NONE, pb::MISS_NONE});
  sums.grades[1].set_begin(4);  // Within the é.
  sums.grades[2].set_end(4'000'000'000);
  save(done_run(kFirst), {sums});
  const Json item = of_run("/items/gsm8k/0");
  EXPECT_EQ(item["right"], false) << item;
  EXPECT_EQ(item["grade"], Json::parse(R"j({"cause": "right", "scorer": "number", "answer": "18",
    "reason": "a secret reason", "marked": {"before": "Café: ", "answer": "18",
    "after": " €, secret"}, "program": "secret()"})j"));
  ASSERT_EQ(item["metrics"].size(), 3);
  EXPECT_EQ(item["metrics"][2]["metric"], "muster_acc");
  EXPECT_EQ(item["generation"]["filters"].size(), 2);
  const Json rows = of_run("/items/gsm8k")["items"];
  for (const size_t unmarked : {1U, 2U}) {
    EXPECT_EQ(rows[unmarked]["grade"]["marked"]["before"], "Café: 18 €, secret");
    EXPECT_EQ(rows[unmarked]["grade"]["marked"]["answer"], "");
  }
}

TEST_P(GradedRunsTest, EachCauseHasAListAndAnUploadsGradesHaveNoText) {
  std::vector misses(700, pb::MISS_WRONG_ANSWER);
  for (const size_t number : {3U, 350U, 699U}) misses[number] = pb::MISS_NO_ANSWER;
  save(upload(kFirst), {graded_sums(misses)});
  EXPECT_EQ(of_run("")["task_details"][0]["misses"]["no_answer"], 3);
  const Json first = of_run("/items/gsm8k?only=no_answer&limit=2");
  EXPECT_EQ(first["matching"], 3);
  ASSERT_EQ(first["items"].size(), 2) << first;
  EXPECT_EQ(first["items"][1]["number"], 350);
  const Json rest =
      of_run("/items/gsm8k?only=no_answer&limit=2&cursor=" + first["next"].get<std::string>());
  ASSERT_EQ(rest["items"].size(), 1);
  EXPECT_EQ(rest["items"][0]["number"], 699);
  EXPECT_EQ(rest["next"], nullptr);
  EXPECT_EQ(of_run("/items/gsm8k?only=cut_at_limit")["items"], Json::array());
  const Json bare{{"cause", "no_answer"}, {"scorer", "number"}};
  EXPECT_EQ(rest["items"][0]["grade"], bare);
  EXPECT_EQ(of_run("/items/gsm8k/3")["grade"], bare);
}

TEST_P(GradedRunsTest, OneListHasTheMissesOfEveryCause) {
  save(done_run(kFirst), {graded_sums({pb::MISS_CUT_AT_LIMIT, pb::MISS_NONE, pb::MISS_NO_ANSWER})});
  const Json list = of_run("/items/gsm8k?only=misses");
  EXPECT_EQ(list["matching"], 2);
  ASSERT_EQ(list["items"].size(), 2) << list;
  EXPECT_EQ(list["items"][0]["number"], 0);
  EXPECT_EQ(list["items"][1]["number"], 2);
}

TEST_P(GradedRunsTest, MustersMetricIsOfferedBesideTheMainOneAndScorersStayApart) {
  constexpr const char* kThird = "cc00000000000000";
  pb::JobRow noted = done_run(kFirst);
  wire::set_notes({wire::make_note(pb::Note::CHAT_TEMPLATE, "no template")},
                  *noted.mutable_result());
  save(noted, {graded_sums({pb::MISS_NONE, pb::MISS_NO_ANSWER})});
  save(done_run(kSecond), {graded_sums({pb::MISS_NONE, pb::MISS_NONE})});
  Answered by_math = graded_sums({pb::MISS_NONE, pb::MISS_NONE});
  by_math.scorer = "math";
  save(done_run(kThird), {by_math});

  const Json notes = of_run("")["notes"];
  EXPECT_EQ(notes.at(0), "no template");
  const Json main = board_of(3, "task=gsm8k");
  EXPECT_EQ(main["columns"][0]["metric"], "exact_match");
  EXPECT_EQ(main["columns"][0]["main"], true);
  EXPECT_EQ(main["columns"][0]["has_muster_acc"], true);
  for (const char* query : {"task=gsm8k,tinyMMLU&by=muster", "task=gsm8k&metric=muster_acc"}) {
    const Json board = board_of(3, query);
    EXPECT_EQ(board["columns"][0]["filter"], "number") << query;
    ASSERT_EQ(board["items"].size(), 2) << query;
    EXPECT_EQ(board["items"][1]["cells"][0]["value"], 0.5);
    EXPECT_EQ(board["items"][1]["cells"][0]["notes"], notes);
  }
  EXPECT_EQ(of_run("")["scores"][0]["muster_acc"]["value"], 0.5);

  const auto compared = [&](const char* other, const char* more) {
    return get(std::string("/compare?a=") + kFirst + ".1&b=" + other + ".1" + more).json();
  };
  EXPECT_EQ(compared(kSecond, "&verdict=lm_eval")["counts"]["both_wrong"], 2);
  EXPECT_EQ(compared(kSecond, "")["a"]["score"]["metric"], "muster_acc");
  const Json by_own = compared(kSecond, "&by=muster&only=only_b");
  EXPECT_EQ(by_own["a"]["score"]["metric"], "muster_acc");
  EXPECT_EQ(by_own["a"]["score"]["notes"], notes);
  ASSERT_EQ(by_own["items"].size(), 1) << by_own;
  EXPECT_EQ(by_own["items"][0]["number"], 1);
  EXPECT_EQ(by_own["items"][0]["b"]["right"], true);
  EXPECT_EQ(by_own["items"][0]["b"]["answer"], "18");
  const Json apart = compared(kThird, "&by=muster");
  EXPECT_THAT(apart["sentence"].dump(), HasSubstr("the scorer number and cc used math"));
  EXPECT_EQ(apart["difference"], nullptr);
}

TEST_P(GradedRunsTest, ASweepHasASeriesForEachMetricAndItsPointsHaveNotes) {
  for (const char* job : {kFirst, kSecond}) {
    pb::JobRow row = done_run(job);
    const std::string revision = job == kFirst ? "step1" : "step2";
    row.mutable_model()->set_name("org/swept");
    row.mutable_model()->set_revision(revision);
    row.mutable_request()->set_model("org/swept@" + revision);
    wire::set_notes({wire::make_note(pb::Note::OTHER, revision)}, *row.mutable_result());
    save(row, {graded_sums({pb::MISS_NONE})});
  }
  const Json series = get("/models/org/swept/sweeps").json()["items"];
  ASSERT_EQ(series.size(), 2) << series;
  EXPECT_EQ(series[0]["metric"], "exact_match");
  EXPECT_EQ(series[0]["points"][1]["value"], 0);
  EXPECT_EQ(series[1]["metric"], "muster_acc");
  EXPECT_EQ(series[1]["points"][1]["value"], 1);
  EXPECT_EQ(series[1]["points"][1]["notes"].at(0), "step2");
}

INSTANTIATE_TEST_SUITE_P(Databases, GradedRunsTest,
                         testing::Values(io::Kind::kSqlite, io::Kind::kPostgres), io::name_of_kind);

}  // namespace
}  // namespace muster::web
