// Comparisons of runs that different editions of the rules have scored.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <atomic>
#include <cstddef>
#include <string>
#include <utility>

#include "web/paged_runs_stage_for_test.h"

namespace muster::web {
namespace {

using testing::HasSubstr;

class RegradedRunsTest : public PagedRunsStage {
 protected:
  RegradedRunsTest() {
    current_rules_ = [this](wire::ItemCursor answers, const eval::TaskData& task, pb::JobRow& run) {
      return accept_all(std::move(answers), task, run);
    };
  }

  Result<pb::ItemScores> accept_all(wire::ItemCursor answers, const eval::TaskData& task,
                                    pb::JobRow& run) {
    ++calls_;
    pb::Metric& metric = *run.mutable_result()->mutable_tasks(0)->mutable_metrics()->rbegin();
    if (metric.name().ends_with("math")) return fail(Code::kUnsupported, "no Python");
    pb::ItemScores scores;
    scores.set_task(task.task);
    for (size_t i = 0; i < task.items.size(); ++i) {
      MUSTER_TRY(const pb::ItemResult* item, answers.at(i, 1));
      pb::ItemScore& score = *scores.add_items();
      *score.mutable_values() = item->values();
      score.set_values(score.values_size() - 1, 1);
      score.mutable_grade()->set_answer("new");
    }
    metric.set_value(1);
    metric.mutable_traits()->set_rules_edition(wire::kRulesEdition);
    return scores;
  }

  // Neither run has a right answer by its stored verdicts.
  void save_both(pb::JobRow earlier, pb::JobRow current, const std::string& scorer = "number") {
    Answered sums = graded_sums({pb::MISS_NO_ANSWER, pb::MISS_NO_ANSWER});
    sums.scorer = scorer;
    save(std::move(current), {sums});
    earlier.mutable_request()->add_tasks(sums.task.task);
    pb::TaskResult& result = *earlier.mutable_result()->add_tasks();
    add_result(sums, result);
    result.mutable_metrics()->rbegin()->mutable_traits()->set_rules_edition(1);
    save_items(earlier, sums);
    save_row(std::move(earlier), {sums.task});
  }

  [[nodiscard]] Json compared(const std::string& more = "&verdict=leading") const {
    return get(std::string("/compare?a=") + kFirst + ".1&b=" + kSecond + ".1" + more).json();
  }

  std::atomic<int> calls_ = 0;
};

TEST_P(RegradedRunsTest, TheEarlierRunIsScoredAgainOnceAndStaysAsItIs) {
  save_both(done_run(kFirst), done_run(kSecond));
  EXPECT_EQ(compared("&verdict=lm_eval")["counts"]["both_wrong"], 2);
  EXPECT_EQ(calls_, 0) << "lm-eval's metric has no editions";
  for (const char* more : {"", "&verdict=leading", "&by=muster&only=only_a"}) {
    Json said = compared(more);
    EXPECT_EQ(said["counts"]["only_a"], 2) << said;
    EXPECT_EQ(said["a"]["score"]["value"], 1);
    EXPECT_EQ(said["items"][1]["a"]["answer"], "new");
    EXPECT_EQ(said["items"][1]["a"]["text"]["right"], true);
    EXPECT_THAT(said["notes"].dump(), HasSubstr("Another edition of the rules scored aa"));
  }
  EXPECT_EQ(calls_, 1);
  EXPECT_EQ(of_run("")["scores"][0]["muster_acc"]["value"], 0);
}

TEST_P(RegradedRunsTest, AScorerThatTheWebsiteLacksPointsToTheCommand) {
  save_both(done_run(kFirst), done_run(kSecond), "math");
  Json said = compared();
  EXPECT_EQ(said["difference"], nullptr);
  EXPECT_THAT(said["notes"].dump(), HasSubstr("cannot score gsm8k of aa"));
}

TEST_P(RegradedRunsTest, NoTextIsReadForAVisitorWhoMayNotReadIt) {
  save_both(upload(kFirst), upload(kSecond));
  EXPECT_THAT(compared()["sentence"].dump(), HasSubstr("different versions"));
  EXPECT_EQ(calls_, 0);
}

TEST_P(RegradedRunsTest, ALongSentenceKeepsItsReleasedBound) {
  constexpr size_t kReleasedBytes = 300;
  Answered sums = graded_sums({pb::MISS_NONE});
  for (const char* job : {kFirst, kSecond}) {
    sums.scorer = "judge:" + std::string(120, job[0]);
    save(done_run(job), {sums});
  }
  Json said = compared();
  EXPECT_LE(said["sentence"].get<std::string>().size(), kReleasedBytes);
  EXPECT_THAT(said["whole_sentence"].dump(), HasSubstr("with the other's --scorer"));
}

INSTANTIATE_TEST_SUITE_P(Databases, RegradedRunsTest, testing::Values(io::Kind::kSqlite),
                         io::name_of_kind);

}  // namespace
}  // namespace muster::web
