#include "web/json/item_json.h"

#include <gtest/gtest.h>

namespace muster::web {
namespace {

// Two choices: the second is likelier, the first likelier per character.
class ItemJsonTest : public testing::Test {
 protected:
  ItemJsonTest() {
    question_.choices = {" a long answer of it", " short"};
    question_.options = {"a long answer of it", "short"};
    question_.item.requests.resize(2);
    question_.item.lengths = {20, 5};
    for (const double loglikelihood : {-6.0, -5.0}) {
      result_.add_responses()->set_loglikelihood(loglikelihood);
    }
  }
  [[nodiscard]] ItemView by(const std::string& metric) const {
    const char* task = metric == "acc" ? "tinyMMLU" : "tinyHellaswag";
    ItemView item{.scoring = &eval::find_task(task).value()->scoring,
                  .question = std::make_shared<const Question>(question_),
                  .result = &result_};
    item.row = answer_row_of(item);
    return item;
  }
  Question question_;
  pb::ItemResult result_;
};

TEST_F(ItemJsonTest, AChoiceIsChosenByTheMainMetric) {
  const Json likelier = item_json(by("acc"), false);
  EXPECT_EQ(likelier["choices"][1]["chosen"], true);
  EXPECT_EQ(likelier["margin"], 1.0);
  EXPECT_FALSE(likelier["choices"][1].contains("per_character"));
  const Json by_length = item_json(by("acc_norm_raw"), false);
  EXPECT_EQ(by_length["choices"][0]["chosen"], true);
  EXPECT_EQ(by_length["choices"][1]["chosen"], false);
  EXPECT_DOUBLE_EQ(by_length["choices"][0]["per_character"].get<double>(), -0.3);
  EXPECT_DOUBLE_EQ(by_length["margin"].get<double>(), 0.7);
  EXPECT_EQ(item_row_json(by("acc_norm_raw"))["chosen"], "A");
  const Json answer = compare_answer_json(by("acc_norm_raw"));
  EXPECT_EQ(answer["chosen"], "A");
  EXPECT_EQ(answer["loglikelihood"], -6.0);
}

TEST_F(ItemJsonTest, AChoiceThatIsALetterSaysWhatItStandsFor) {
  EXPECT_FALSE(item_json(by("acc"), false)["choices"][0].contains("stands_for"));
  question_.choices = {" A", " B"};
  const Json item = item_json(by("acc"), false);
  EXPECT_EQ(item["choices"][0]["text"], " A");
  EXPECT_EQ(item["choices"][0]["stands_for"], "a long answer of it");
}

TEST_F(ItemJsonTest, AVoteThatCameTooLateIsNotCounted) {
  for (const bool is_late : {false, false, true}) {
    pb::ItemVote& vote = *result_.add_votes();
    vote.set_agrees(true);
    vote.set_same_bits(!is_late);
    vote.set_late(is_late);
  }
  const Json count = vote_count_json(by("acc"));
  EXPECT_EQ(count["agree"], 2);
  EXPECT_EQ(count["same_bits"], true);
}

TEST_F(ItemJsonTest, TheStartPageIsToldWhatTheChoicesSay) {
  const Json item = settled_item_json(by("acc_norm_raw"));
  EXPECT_EQ(item["chosen"], 0);
  EXPECT_EQ(item["gold"], 0);
  EXPECT_EQ(item["choices"][1], (Json{{"label", "B"}, {"text", "short"}, {"loglikelihood", -5.0}}));
}

TEST_F(ItemJsonTest, WithoutItsTextNobodyKnowsWhatWasChosenByLength) {
  ItemView item = by("acc_norm_raw");
  item.question = nullptr;
  item.row = answer_row_of(item);
  EXPECT_TRUE(item_row_json(item)["chosen"].is_null());
  EXPECT_TRUE(item_row_json(item)["margin"].is_null());
  EXPECT_EQ(item_json(item, false)["choices"][0]["chosen"], false);
  item.scoring = by("acc").scoring;
  item.row = answer_row_of(item);
  EXPECT_EQ(item_row_json(item)["chosen"], "B");
}

}  // namespace
}  // namespace muster::web
