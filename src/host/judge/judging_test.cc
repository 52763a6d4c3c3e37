#include "host/judge/judging.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <utility>

#include "eval/images/image_file.h"
#include "eval/images/markers.h"
#include "eval/pictures/png_file.h"
#include "host/judge/controls.h"
#include "host/judge/rubric.h"
#include "host/scores/sources.h"
#include "wire/results/grades.h"
#include "wire/results/judge_check.h"
#include "wire/results/task_notes.h"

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
    const AskJudge ask = [&](const std::vector<JudgeChat>& chats) -> Result<JudgeReplies> {
      batches_.push_back(chats.size());
      JudgeReplies answered{.name = "lab/judge", .label = "judge", .identity = "weights"};
      for (const JudgeChat& chat : chats) {
        asked_.push_back(chat.messages.back()["content"].get<std::string>());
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

TEST_F(JudgingTest, OnlyARubricGetsTheImagesAndOnlyThoseThatTheModelSaw) {
  const std::string bare = eval::encode_png(eval::Picture({2, 2}, 1), SIZE_MAX).value();
  const eval::Image own = eval::image_in_memory(bare + "a trailer"),
                    other = eval::image_in_memory("another row's");
  add("a cat", "a cat" + eval::image_marker(other.digest));
  set_.problems[0].images = eval::image_marker(own.digest);
  set_.images = {{own.digest, own}, {other.digest, other}};
  std::vector<std::string> files;
  const AskJudge ask = [&](const std::vector<JudgeChat>& chats) -> Result<JudgeReplies> {
    for (const JudgeChat& chat : chats) {
      for (const eval::Image& image : chat.images) files.push_back(image.read().value());
    }
    return JudgeReplies{.replies = std::vector<JudgeReply>(chats.size(), {.text = "Yes."})};
  };
  const auto version = [&](const std::string& rubric, bool hides_images) {
    const Judging judging{ask, rubric, {}, hides_images};
    return grade_responses(set_, {.judge = std::bind_front(grade_by_judge, judging)})
        .map([](const GradedSet& graded) { return graded.info.version(); });
  };
  EXPECT_TRUE(version("", false));
  const std::string blind = version("It fits.", true).value();
  EXPECT_TRUE(files.empty());
  EXPECT_NE(version("It fits.", false).value(), blind);
  EXPECT_THAT(files, testing::ElementsAre(bare));
  // A run may have two versions of one file.
  const eval::Image reduced =
      eval::image_in_memory(eval::encode_png(eval::Picture({1, 1}, 1), 999).value());
  set_.images[reduced.digest] = reduced;
  set_.sources = {
      {.images = {{.digest = reduced.digest, .size = reduced.size, .original = own.digest}}}};
  EXPECT_TRUE(version("It fits.", false));
  EXPECT_EQ(files.back(), reduced.read());
  set_.images.clear();
  EXPECT_THAT(version("It fits.", false).error().message, HasSubstr("must see the images"));
}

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
  EXPECT_THAT(
      graded.notes,
      Contains(HasSubstr("overturned 1 of 2 misses of the rules, which alone score 0.2500")));
  EXPECT_THAT(graded.notes, Contains(HasSubstr("accepted 0 of 4 wrong controls")));
  EXPECT_THAT(graded.notes, Not(Contains(HasSubstr("warning"))));
  EXPECT_EQ(scorer_metrics(set_, graded).metrics.front().traits().rules_edition(),
            wire::kRulesEdition);
  EXPECT_THAT(graded.info.scorer(), testing::StartsWith("rules+judge:judge:"));
  EXPECT_NE(graded.info.version(), grade(fair_reply).info.version());
}

TEST_F(JudgingTest, AJudgeThatPassesButAcceptsAWrongControlGetsAWarning) {
  add("Paris", "Paris");
  add("Lima", "Cusco");
  add("Oslo", "Bergen");
  add("Bern", "Basel");
  const auto lenient = [](const std::string& question) {
    return field_of(question, "Reference") == "Lima" ? "Yes." : fair_reply(question);
  };
  const GradedSet graded = grade(lenient, true);
  EXPECT_FALSE(wire::has_failed_controls(*graded.judge_check));
  EXPECT_THAT(graded.notes.front(),
              testing::ContainsRegex("^warning: .* 1 of 4 wrong controls.* own score of 0.2500"));

  // A results file keeps the counts, and the notes of many tasks are summed.
  pb::JobRow row;
  for (const char* name : {"a", "b", "c", "d"}) {
    pb::TaskResult& task = *row.mutable_result()->add_tasks();
    task.set_task(name);
    task.set_items(4);
    task.mutable_grading()->set_scorer(graded.info.scorer());
    *task.mutable_judge_check() = *graded.judge_check;
    *task.mutable_judge_check() = wire::judge_check_from_json(wire::judge_check_json(task));
    pb::Note& note = *task.add_notes();
    note.set_kind(pb::Note::SCORER);
    note.set_text(graded.notes.front());
  }
  const std::vector<std::string> lines = wire::note_lines(wire::result_notes(row.result()));
  EXPECT_THAT(lines, Contains(HasSubstr("all tasks: warning: the judge accepted 4 of 16 wrong")));
  EXPECT_THAT(lines, Contains(HasSubstr("4 of 12 misses of the rules, which alone score 0.2500")));
}

TEST_F(JudgingTest, StoredVerdictsCompleteOtherRules) {
  add("Paris", "Paris");
  add("Lima", "synonym");
  add("Oslo", "Bergen");
  const GradedSet first = grade(fair_reply, true);
  pb::TaskResult task;
  *task.mutable_grading() = first.info;
  pb::ItemScores stored;
  for (const pb::Grade& one : first.grades) *stored.add_items()->mutable_grade() = one;
  const auto judge = [&](const ResponseSet&, std::span<const Sample> samples,
                         const GradedSet* by_rules) {
    return grade_by_stored_verdicts(task, stored, samples, *by_rules);
  };
  const auto scores = [&] {
    std::string digits;
    const auto graded = grade_responses(set_, {.judge = judge, .has_rules_first = true});
    if (!graded) return graded.error().message;
    for (const eval::answers::Reading& one : graded->readings) digits += one.score == 1 ? '1' : '0';
    return digits;
  };
  EXPECT_EQ(scores(), "110");
  // Other targets stand for other rules.
  set_.problems[2].targets = {"Bergen"};
  EXPECT_EQ(scores(), "111");
  set_.problems[0].targets = {"Lyon"};
  EXPECT_EQ(scores(), "they miss 1 of 3 texts on which the judge gave no verdict");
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
