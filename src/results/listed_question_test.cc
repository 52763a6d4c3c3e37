#include "results/listed_question.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "eval/images/markers.h"

namespace muster::results {
namespace {

const std::string kLongRules =
    "You are the careful assistant of a small bank. Answer each customer briefly, politely and in "
    "their own language. Never promise a refund, and never ask for a password. Reply in one line.";

eval::Item item_asking(const std::string& prompt) {
  eval::Item item;
  item.requests.emplace_back().context = prompt;
  return item;
}

eval::Item conversation_of(const std::vector<std::pair<std::string, std::string>>& turns) {
  eval::Item item = item_asking("");
  for (const auto& [role, content] : turns)
    item.messages.push_back({{"role", role}, {"content", content}});
  return item;
}

std::string first_listed(const std::vector<eval::Item>& items, size_t bytes = 200) {
  return ListedQuestion(items.front(), question_frame(items)).within(bytes);
}

TEST(ListedQuestion, ALongTemplateIsLeftOut) {
  EXPECT_EQ(first_listed({item_asking(kLongRules + " What is 2 plus 3?\n" + kLongRules),
                          item_asking(kLongRules + " What is 4 plus 3?\n" + kLongRules)}),
            "… What is 2 plus 3? …");
}

TEST(ListedQuestion, ALongQuestionLosesWholeWordsOfItsMiddle) {
  EXPECT_EQ(first_listed({conversation_of({{"user", kLongRules}})}, 42),
            "You are the careful … Reply in one line.");
}

TEST(ListedQuestion, AShortTemplateStays) {
  EXPECT_EQ(first_listed({item_asking("Translate.\ncat"), item_asking("Translate.\ndog")}),
            "Translate.\ncat");
}

TEST(ListedQuestion, AConversationShowsTheLastMessageOfItsUserAndEveryImage) {
  const std::string image = eval::image_marker(sha256("photo"));
  const eval::Item item = conversation_of(
      {{"system", kLongRules}, {"user", image}, {"assistant", "A card."}, {"user", "Whose?"}});
  EXPECT_EQ(first_listed({item}), image + "Whose?");
}

TEST(ListedQuestion, ConversationsThatEndAlikeShowWhereTheyDiffer) {
  const auto ordering = [](const std::string& what) {
    return conversation_of(
        {{"system", kLongRules}, {"user", what}, {"assistant", "Sure?"}, {"user", "Yes"}});
  };
  EXPECT_EQ(first_listed({ordering("Block my card."), ordering("Close my account.")}),
            "… Block my card.\nSure?\nYes");
}

TEST(ListedQuestion, AnImageAfterALongTextStays) {
  const std::string image = eval::image_marker(sha256("photo"));
  const std::string text =
      first_listed({conversation_of({{"user", kLongRules + kLongRules + image}})}, 100);
  EXPECT_THAT(text, testing::StartsWith(image + "You are the careful"));
  EXPECT_LE(text.size(), image.size() + 110);
}

}  // namespace
}  // namespace muster::results
