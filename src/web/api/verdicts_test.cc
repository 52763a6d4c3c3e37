// The parameter `verdict`: one verdict drives marks, filters, comparisons and tables.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "io/database/jobs/grading_rows.h"
#include "web/paged_runs_stage_for_test.h"
#include "wire/results/notes.h"

namespace muster::web {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;
using testing::Not;

class VerdictsTest : public PagedRunsStage {
 protected:
  static constexpr pb::Miss kHit = pb::MISS_NONE, kMiss = pb::MISS_WRONG_ANSWER;

  static std::string run_path(const std::string& rest) {
    return std::string("/jobs/") + kFirst + "/runs/1" + rest;
  }
  static std::string compare_path(const std::string& rest) {
    return std::string("/compare?a=") + kFirst + ".1&b=" + kSecond + ".1" + rest;
  }
  [[nodiscard]] std::vector<int> listed(const std::string& query, const Browser& who = {}) const {
    const Json page = get(run_path("/items/gsm8k?" + query), who).json();
    std::vector<int> numbers;
    for (const Json& row : page.at("items")) numbers.push_back(row["number"].get<int>());
    return numbers;
  }

  // Ada's leading grading of a saved run.
  void judge(pb::JobRow run, const std::vector<pb::Miss>& misses) {
    pb::PutGrading part;
    part.set_digest(std::string(32, static_cast<char>('a' + misses.front())));
    pb::Grading grading;
    grading.mutable_info()->set_scorer("judge:org/j");
    grading.mutable_info()->set_kind(pb::GradingInfo::JUDGE);
    grading.set_rubric("the judge's rubric");
    grading.set_leads(true);
    Answered judged = graded_sums(misses);
    judged.scorer = grading.info().scorer();
    add_result(judged, *grading.mutable_scores()->add_tasks());
    *run.mutable_result() = grading.scores();
    part.mutable_grades()->set_task("gsm8k");
    for (const pb::Miss miss : misses) {
      pb::ItemScore& item = *part.mutable_grades()->add_items();
      for (const double value : {0.0, 1.0, miss == kHit ? 1.0 : 0.0}) item.add_values(value);
      item.mutable_grade()->set_miss(miss);
      item.mutable_grade()->set_reason("the judge's reason");
    }
    const auto write = [&] {
      const auto id = io::write_grading_part(writer_->session(), {.name = "Ada"}, run, part, 6000);
      ASSERT_TRUE(id) << id.error().message;
    };
    write();
    *part.mutable_grading() = std::move(grading);
    write();
  }
};

TEST_P(VerdictsTest, MarksAndFiltersFollowTheLeadingVerdictOnlyOnRequest) {
  save(done_run(kFirst), {graded_sums({kHit, kMiss, kHit, pb::MISS_NO_ANSWER})});
  EXPECT_EQ(of_run("/marks?task=gsm8k&verdict=leading")["marks"], "QPQP");
  EXPECT_THAT(listed("only=wrong&verdict=leading"), ElementsAre(1, 3));
  EXPECT_THAT(listed("only=no_answer&verdict=leading"), ElementsAre(3));
  EXPECT_THAT(listed("only=right&q=caf&verdict=leading"), ElementsAre(0, 2));
  EXPECT_EQ(of_run("?verdict=leading")["task_details"][0]["counts"]["right"], 2);
  const Json row = of_run("/items/gsm8k?verdict=leading")["items"][0];
  EXPECT_EQ(row["right"], true);
  EXPECT_EQ(row["text"]["answer"], "18");
  for (const std::string verdict : {"", "&verdict=lm_eval"}) {
    EXPECT_EQ(of_run("/marks?task=gsm8k" + verdict)["marks"], "PPPP");
    EXPECT_THAT(listed("only=wrong" + verdict), ElementsAre(0, 1, 2, 3));
  }
}

TEST_P(VerdictsTest, AnItemsNeighboursAreThoseOfItsFilter) {
  std::vector misses(300, kHit);
  for (const size_t number : {3U, 250U, 299U}) misses[number] = kMiss;
  save(done_run(kFirst), {graded_sums(misses)});
  const auto around = [&](const std::string& rest) {
    const Json near = of_run("/items/gsm8k/" + rest)["neighbours"];
    return Json::array({near.at("previous"), near.at("next"), near.at("next_wrong")}).dump();
  };
  EXPECT_EQ(around("0?verdict=leading"), "[null,1,3]");
  EXPECT_EQ(around("250?verdict=leading&only=wrong"), "[3,299,299]");
  EXPECT_EQ(around("250?verdict=leading&only=wrong&q=caf"), "[3,299,299]");
  EXPECT_EQ(around("250?verdict=lm_eval&only=wrong"), "[249,251,251]");
  EXPECT_EQ(around("299?verdict=leading&q=absent"), "[null,null,null]");
}

TEST_P(VerdictsTest, AJudgeLeadsForTheOwnerAndIsHiddenFromOthers) {
  for (const char* name : {"Ada", "Bob"}) add(name);
  const Browser ada = sign_in("Ada"), bob = sign_in("Bob");
  save(done_run(kFirst), {graded_sums({kHit, kHit, kMiss})});
  judge(done_run(kFirst), {kMiss, pb::MISS_NOT_GRADED, kHit});
  EXPECT_THAT(listed("only=wrong&verdict=leading", ada), ElementsAre(0));
  EXPECT_THAT(listed("only=not_graded&verdict=leading", ada), ElementsAre(1));
  EXPECT_THAT(listed("only=wrong&verdict=default", ada), ElementsAre(2));
  EXPECT_THAT(listed("only=wrong&verdict=leading", bob), ElementsAre(2));
  const Json item = get(run_path("/items/gsm8k/1?verdict=leading"), ada).json();
  EXPECT_EQ(item["right"], nullptr);
  EXPECT_EQ(item["grade"]["reason"], "the judge's reason");
  EXPECT_EQ(item["other_grades"].at(0)["scorer"], "number");
  const Json run = get(run_path("?verdict=leading"), ada).json();
  EXPECT_EQ(run["gradings"].at(0)["rubric"], "the judge's rubric");
  EXPECT_TRUE(run["task_details"][0]["scores"].at(2).contains("not_ranked"));

  for (const std::string& path :
       {run_path(""), run_path("/items/gsm8k"), run_path("/items/gsm8k/0"),
        run_path("/files/results.json"), std::string("/jobs"), std::string("/models/org/aa"),
        std::string("/checkpoints")}) {
    EXPECT_THAT(get(path + "?verdict=leading", ada).body, HasSubstr("judge")) << path;
    EXPECT_EQ(get(path, ada).body.find("judge") != std::string::npos, path == "/checkpoints")
        << path;
    for (const Browser& other : {bob, Browser()}) {
      EXPECT_THAT(get(path + "?verdict=leading", other).body, Not(HasSubstr("judge"))) << path;
      EXPECT_THAT(get(path, other).body, Not(HasSubstr("judge"))) << path;
    }
  }
  EXPECT_EQ(get(run_path("?verdict=judge"), bob).status, 404);

  judge(done_run(kFirst), {kHit, kMiss, kMiss});
  EXPECT_THAT(listed("only=wrong&verdict=leading", ada), ElementsAre(1, 2));
}

TEST_P(VerdictsTest, TwoRunsAreComparedOnlyByTheSameGrading) {
  add("Ada");
  const Browser ada = sign_in("Ada");
  save(done_run(kFirst), {graded_sums({kHit, kMiss})});
  save(done_run(kSecond), {graded_sums({kHit, kHit})});
  const auto compared = [&](const char* rest) { return get(compare_path(rest), ada).json(); };
  EXPECT_EQ(compared("&verdict=lm_eval")["counts"]["both_wrong"], 2);
  EXPECT_EQ(compared("&verdict=leading&only=changed")["items"].at(0)["number"], 1);

  judge(done_run(kFirst), {kHit, kHit});
  const Json apart = compared("&verdict=leading&only=changed");
  EXPECT_EQ(apart["has_verdicts"], false);
  EXPECT_EQ(apart["difference"], nullptr);
  EXPECT_EQ(apart["items"].size(), 2);
  EXPECT_EQ(compared("&verdict=default")["counts"]["only_b"], 1);

  judge(done_run(kSecond), {kMiss, kMiss});
  EXPECT_EQ(compared("&verdict=leading")["counts"]["only_a"], 2);
}

TEST_P(VerdictsTest, ColumnsAndTheirScoresAreForThoseWhoReadTheTexts) {
  add("Ada");
  const Browser ada = sign_in("Ada");
  Answered sums = graded_sums({kHit, kMiss, kHit});
  std::vector<eval::Item> items;
  for (const char* topic : {"salary", "salary", "tax"}) {
    items.push_back(sums.task.items[items.size()]);
    items.back().columns = {{"topic", topic}};
  }
  sums.task.items = std::move(items);
  save(upload(kFirst), {sums});
  const std::string list = run_path("/items/gsm8k?verdict=leading"),
                    scores = run_path("/scores?task=gsm8k&verdict=leading&group_by=");
  EXPECT_EQ(get(list, ada).json()["items"][0]["columns"][0]["value"], "salary");
  const Json by_topic = get(scores + "topic", ada).json();
  EXPECT_EQ(by_topic.at("items").at(0)["score"], 0.5) << by_topic;
  EXPECT_EQ(by_topic.at("items").at(1)["score"], 1);
  EXPECT_EQ(get(scores + "theme", ada).status, 404);
  EXPECT_THAT(get(list).body, Not(testing::ContainsRegex("salary|topic|secret")));
  EXPECT_EQ(get(scores + "topic").status, 403);
}

TEST_P(VerdictsTest, CheckpointsAreOrderedByStepAndHaveOneScorePerTask) {
  add("Ada");
  const Browser ada = sign_in("Ada");
  for (const bool is_early : {true, false}) {
    pb::JobRow row = done_run(is_early ? kFirst : kSecond);
    const std::string revision = is_early ? "step9" : "step10";
    row.mutable_model()->set_name("org/swept");
    row.mutable_model()->set_revision(revision);
    row.mutable_request()->set_model("org/swept@" + revision);
    save(row, {graded_sums({kHit, is_early ? kMiss : kHit})});
  }
  const Json table = get("/checkpoints?verdict=leading", ada).json();
  ASSERT_EQ(table.at("columns").size(), 1) << table;
  EXPECT_EQ(table["rows"].at(0)["cells"][0]["value"], 0.5);
  EXPECT_EQ(table["rows"].at(1)["cells"][0]["value"], 1);
  ASSERT_EQ(table["series"].size(), 1);
  EXPECT_EQ(table["series"][0]["metric"], "muster_acc");
  EXPECT_EQ(get("/checkpoints?verdict=lm_eval", ada).json()["series"][0]["metric"], "exact_match");
  EXPECT_EQ(get("/checkpoints").status, 401);
}

TEST_P(VerdictsTest, ARankingPairsTheCallersRunsWithABaseline) {
  for (const char* name : {"Ada", "Bob"}) add(name);
  const Browser ada = sign_in("Ada");
  pb::JobRow later = done_run(kSecond);
  later.set_accepted_at_ms(1);
  later.mutable_request()->mutable_lm_eval()->set_system_instruction("Be brief");
  Answered better = graded_sums({kHit, kHit, kHit, kMiss});
  better.responses = generated("Café: 18 €, other");
  save(done_run(kFirst), {graded_sums({kHit, kMiss, kMiss, kHit})});
  save(later, {better});
  const std::string path =
      std::string("/ranking?task=gsm8k&verdict=leading&runs=") + kSecond + ".1," + kFirst + ".1";
  const auto best = [&](const std::string& rest) {
    const Json ranking = get(path + rest, ada).json();
    Json row = ranking.at("tasks").at(0).at("rows").at(0);
    EXPECT_EQ(ranking["runs"].at(row.at("index").get<size_t>())["job"], kSecond);
    return row;
  };
  const Json row = best("");
  EXPECT_EQ(row["variant"], R"(system_instruction="Be brief")");
  EXPECT_EQ(row["difference"], 0.25);
  EXPECT_EQ(row["flipped"], 0.75);
  EXPECT_EQ(row["changed"], 1);
  EXPECT_EQ(best(std::string("&baseline=") + kSecond + ".1")["is_baseline"], true);
  EXPECT_EQ(get(path + "&baseline=cc00000000000000.1", ada).status, 400);
  EXPECT_EQ(get(path, sign_in("Bob")).status, 403);
  EXPECT_EQ(get(path).status, 401);
}

TEST_P(VerdictsTest, AnswersWithoutTargetsHaveNeitherVerdictsNorAScore) {
  add("Ada");
  const Browser ada = sign_in("Ada");
  for (const char* job : {kFirst, kSecond}) {
    pb::JobRow row = upload(job);
    Answered open{task_with("gsm8k", {secret_sum()}), generated(job)};
    save_items(row, open);
    row.mutable_request()->add_tasks("gsm8k");
    pb::TaskResult& result = *row.mutable_result()->add_tasks();
    add_result(open, result);
    result.clear_metrics();
    result.set_questions_digest(result.documents_digest());
    open.task.scoring.metrics.clear();
    save_row(row, {open.task});
  }
  for (const char* query : {"only=wrong", "only=wrong&verdict=leading"})
    EXPECT_THAT(listed(query, ada), ElementsAre()) << query;
  const Json cell = get("/checkpoints?verdict=leading", ada).json()["rows"].at(1)["cells"].at(0);
  EXPECT_EQ(cell["value"], nullptr);
  EXPECT_EQ(cell["interval"], nullptr);
  const Json pairs = get(compare_path("&verdict=leading"), ada).json();
  EXPECT_EQ(pairs["has_verdicts"], false);
  EXPECT_EQ(pairs["items"].at(0)["b"]["text"]["marked"]["before"], kSecond);
}

TEST_P(VerdictsTest, WarningsOmitWhatOnlyExplains) {
  pb::JobRow row = done_run(kFirst);
  wire::set_notes({wire::make_note(pb::Note::CHAT_TEMPLATE, "no template")}, *row.mutable_result());
  save(row, {graded_sums({kHit, kMiss})});
  const Json task = of_run("?verdict=leading")["task_details"][0];
  EXPECT_GT(task["notes"].size(), 1);
  EXPECT_EQ(task["warnings"], Json::array({"no template"}));
}

INSTANTIATE_TEST_SUITE_P(Databases, VerdictsTest, testing::Values(io::Kind::kSqlite),
                         io::name_of_kind);

}  // namespace
}  // namespace muster::web
