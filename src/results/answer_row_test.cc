#include "results/answer_row.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "eval/few_shot.h"
#include "wire/results/item_marks.h"

namespace muster::results {
namespace {

using testing::ElementsAre;

eval::Item one_shot_item(const eval::Document& document, const eval::Document& example) {
  const std::vector<eval::Document> documents{document}, examples{example};
  return eval::assemble_items(eval::view_of(documents), eval::view_of(examples), {.num_fewshot = 1})
      .value()
      .front();
}

// The model prefers the second of two choices, which is wrong.
AnswerRow wrong_row(const eval::Item& item) {
  pb::ItemResult answer;
  answer.set_marks(wire::item_mark::kSettled);
  answer.add_responses()->set_loglikelihood(-2);
  answer.add_responses()->set_loglikelihood(-1);
  pb::TaskResult result;
  result.add_metrics()->set_name("acc");
  return answer_row(
      {.output = eval::Output::kMultipleChoice, .metrics = {{.name = "acc", .is_main = true}}},
      result, item, answer, "");
}

TEST(AnswerRow, ChoicesThatFillAGapAreShownWithoutTheirSentence) {
  eval::Document document{.choices = {"The dog bit the cat", "The dog bit the cow"},
                          .target = "and ran.",
                          .choices_are_contexts = true};
  for (const Json& doc : {Json(), Json{{"sentence", "The dog bit the _ and ran."}}}) {
    document.doc = doc;
    const AnswerRow row = wrong_row(one_shot_item(document, document));
    EXPECT_EQ(row.question, "The dog bit the _ and ran.");
    EXPECT_THAT(row.choices, ElementsAre("cat", "cow"));
    EXPECT_EQ(row.labelled_target() + ", " + row.labelled_response(), "A. cat, B. cow");
    EXPECT_EQ(row.labelled_raw_target + ", " + row.labelled_raw_response(), "A. cat, B. cow");
    EXPECT_EQ(row.prompt, "The dog bit the _ and ran.");
    EXPECT_EQ(row.is_right, false);
  }
}

TEST(AnswerRow, AQuestionLacksItsExamplesAndALetterHasItsText) {
  const eval::Document example{.context = "Other?", .choices = {"A", "B"}};
  const eval::Document document{
      .context = "Sky?", .choices = {"A", "B"}, .doc = {{"choices", {"blue", "red"}}}};
  const Json row = answer_row_json(wrong_row(one_shot_item(document, example)));
  EXPECT_EQ(row.dump(),
            R"({"doc_id":0,"question":"Sky?","target":"0","response":"B","answer":"1",)"
            R"("correct":false,"reason":null,"score":0.0,"choice_texts":["blue","red"],)"
            R"("target_text":"blue","response_text":"red","columns":{}})");
}

TEST(AnswerRow, AnItemWithoutAnAnswerOrAGradeHasNoVerdict) {
  const eval::Item item{.requests = {{.context = "Hi", .kind = eval::Kind::kGenerate}}};
  pb::ItemResult answer;
  const auto json = [&] { return answer_row_json(answer_row({}, {}, item, answer, "")); };
  EXPECT_TRUE(json()["response"].is_null());
  answer.add_responses()->set_text("Hello");
  answer.mutable_grade()->set_miss(pb::MISS_NOT_GRADED);
  EXPECT_EQ(json()["response"], "Hello");
  EXPECT_TRUE(json()["correct"].is_null());
}

}  // namespace
}  // namespace muster::results
