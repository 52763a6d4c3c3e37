#include "host/judge/judging.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <utility>

#include "host/judge/controls.h"
#include "host/judge/rubric.h"
#include "host/scores/sources.h"
#include "wire/results/judge_check.h"

namespace muster::host {
namespace {

using testing::Contains;
using testing::ElementsAre;
using testing::HasSubstr;
using testing::Not;

std::string field_of(const std::string& question, const std::string& label) {
  const size_t begin = question.find(label + ": ") + label.size() + 2;
  return question.substr(begin, question.find('\n', begin) - begin);
}

// It knows one synonym that the rules lack.
std::string fair_reply(const std::string& question) {
  const std::string response = field_of(question, "Response");
  return response == field_of(question, "Reference") || response == "synonym" ? "Yes." : "No.";
}

class JudgingTest : public testing::Test {
 protected:
  void add(const std::string& target, const std::string& response) {
    set_.texts.push_back({.problem = set_.problems.size(), .text = response});
    set_.numbers.push_back(std::ssize(set_.problems));
    set_.problems.push_back(
        {.question = "Question " + std::to_string(set_.texts.size()), .targets = {target}});
  }

  GradedSet grade(const std::function<std::string(const std::string&)>& reply,
                  bool has_rules_first = false) {
    const AskJudge ask = [&](const std::vector<Json>& chats) -> Result<JudgeReplies> {
      batches_.push_back(chats.size());
      JudgeReplies answered{.name = "lab/judge", .label = "judge", .identity = "weights"};
      for (const Json& chat : chats) {
        asked_.push_back(chat.back()["content"].get<std::string>());
        answered.replies.push_back({.text = reply(asked_.back())});
      }
      return answered;
    };
    const auto on_news = [&](const std::string& line) {
      news_.push_back(std::to_string(batches_.size()) + " " + line);
    };
    const Grading grading{.judge = std::bind_front(grade_by_judge, Judging{ask, rubric_, on_news}),
                          .has_rules_first = has_rules_first};
    return grade_responses(set_, grading).value();
  }

  ResponseSet set_{.name = "file"};
  std::string rubric_;
  std::vector<std::string> asked_, news_;
  std::vector<size_t> batches_;
};

TEST_F(JudgingTest, AConstantVerdictFailsTheControlsOfAnyNumberOfRows) {
  for (int rows = 1; rows <= 40; ++rows) {
    add(rows < 4 ? "Paris" : "City" + std::string(rows, 'x'), "Berlin");
    for (const std::string verdict : {"Yes.", "No.", "Hm."}) {
      const GradedSet graded = grade([&](const std::string&) { return std::string(verdict); });
      EXPECT_TRUE(wire::has_failed_controls(*graded.judge_check)) << rows << verdict;
      EXPECT_THAT(graded.notes.front(), HasSubstr("warning: the judge failed"));
      EXPECT_EQ(graded.grades.size(), rows);
    }
    const pb::JudgeCheck fair = *grade(fair_reply).judge_check;
    EXPECT_EQ(fair.controls(), std::min(2 * rows, 24));
    EXPECT_EQ(fair.failed_controls(), 0);
  }
}

TEST(JudgeControls, AQuarterMayFail) {
  pb::JudgeCheck check;
  check.set_controls(24);
  check.set_failed_controls(6);
  EXPECT_FALSE(wire::has_failed_controls(check));
  check.set_failed_controls(7);
  EXPECT_TRUE(wire::has_failed_controls(check));
}

TEST(JudgeControls, AWrongOneIsNeverAnotherFormOfTheTarget) {
  const std::vector<eval::answers::Problem> problems{
      {.targets = {"1000"}}, {.targets = {"1,000"}}, {.targets = {"1000.0"}}, {.targets = {"7"}}};
  for (const JudgeControl& control : judge_controls(problems)) {
    if (control.is_right) continue;
    EXPECT_EQ(control.response == "7", control.problem != 3) << control.response;
  }
}

TEST_F(JudgingTest, AfterTheRulesOnlyTheirMissesAreAsked) {
  add("Paris", "It is Paris, of course.");
  add("Lima", "synonym");
  add("Oslo", "Bergen");
  add("Bern", " ");
  const GradedSet graded = grade(fair_reply, true);
  EXPECT_THAT(asked_, Not(Contains(HasSubstr("of course"))));
  EXPECT_THAT(graded.deciders,
              ElementsAre(pb::Grade::RULES, pb::Grade::JUDGE, pb::Grade::JUDGE, pb::Grade::RULES));
  EXPECT_EQ(graded.grades[1].reason(), "by the judge: Yes.");
  EXPECT_EQ(scorer_metrics(set_, graded).metrics.front().value(), 0.5);
  EXPECT_THAT(graded.notes, Contains(HasSubstr("overturned 1 of 2 misses")));
  EXPECT_THAT(graded.info.scorer(), testing::StartsWith("rules+judge:judge:"));
  EXPECT_NE(graded.info.version(), grade(fair_reply).info.version());
}

TEST_F(JudgingTest, WithARubricManyEqualVerdictsGetAWarning) {
  rubric_ = "It is polite.";
  for (int i = 0; i < 8; ++i) add("Paris", "Thanks.");
  const GradedSet graded = grade([](const std::string&) { return "No."; });
  EXPECT_EQ(asked_.size(), 8);
  EXPECT_THAT(graded.notes.front(), HasSubstr("warning: the judge rejected all 8"));
  add("Paris", "Other.");
  const auto mixed = [](const std::string& text) {
    return text.find("Other") == std::string::npos ? "No." : "Yes.";
  };
  EXPECT_THAT(grade(mixed).notes, Not(Contains(HasSubstr("warning"))));
}

TEST_F(JudgingTest, RepliesWithoutVerdictsAreReportedBeforeTheRestIsAsked) {
  for (int i = 0; i < 50; ++i) add("Paris", "Berlin");
  const GradedSet graded = grade([](const std::string&) { return "Let me see"; });
  EXPECT_THAT(batches_, ElementsAre(32, 42));
  EXPECT_THAT(news_, ElementsAre(testing::ContainsRegex("^1 warning: 32 of 32 .*'Let me see'")));
  EXPECT_EQ(graded.ungraded.size(), 50);
  EXPECT_THAT(graded.notes, Not(Contains(HasSubstr("Let me see"))));
}

TEST(Rubric, OnlyTheNamesOfColumnsAreReplaced) {
  const Json row{{"Criteria", "be {n}"}, {"n", 3}, {"meta", {{"topic", "maps"}}}};
  std::set<std::string> missing;
  EXPECT_EQ(
      fill_rubric(R"({criteria}, { n }, {{n}}, {meta.topic}, {"a": {n}}, x^{2}, {other}, {{x}} {)",
                  row, missing),
      R"(be {n}, 3, {n}, maps, {"a": 3}, x^{2}, {other}, {{x}} {)");
  EXPECT_THAT(missing, ElementsAre("other"));
}

TEST(Sources, KeepInstructionsAndTurnsButNoExamples) {
  const auto item = [](int64_t id, const std::string& prefix, const std::string& own) {
    return eval::Item{.doc_id = id,
                      .requests = {{.context = prefix + own}},
                      .doc = {{"question", "Why?"}},
                      .examples_bytes = std::ssize(prefix)};
  };
  eval::TaskData task{.num_fewshot = 1,
                      .items = {item(0, "Be brief.\nQ: a? 1\n", "A passage.\nQ: Why?"),
                                item(1, "Be brief.\nQ: b? 2\n", "Q: Why?")}};
  EXPECT_EQ(sources_of(task)[0].messages, Json::parse(R"([
      {"role": "system", "content": "Be brief.\n"}, {"role": "context", "content": "A passage.\n"},
      {"role": "user", "content": "Q: Why?"}])"));
  Json& messages = task.items.edit()[0].messages;
  for (const char* role : {"system", "user", "assistant", "user", "assistant", "user"})
    messages.push_back({{"role", role}, {"content", std::to_string(messages.size())}});
  std::string kept;
  const auto sources = sources_of(task);
  for (const Json& message : sources[0].messages) kept += message["content"].get<std::string>();
  EXPECT_EQ(kept, "0345");
}

}  // namespace
}  // namespace muster::host
