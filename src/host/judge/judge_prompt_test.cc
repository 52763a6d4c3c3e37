#include "host/judge/judge_prompt.h"

#include <gtest/gtest.h>

#include "base/json.h"

namespace muster::host {
namespace {

TEST(JudgePrompt, ATextIsAsWrittenAndAddsNoLineOfThePromptsOwn) {
  const eval::answers::Problem problem{.question = "Q?", .targets = {"a", "b"}};
  EXPECT_EQ(judge_question("", {}, {&problem, R"(Use <b>"\frac"</b> and xs[i].)"}),
            "Question: Q?\n"
            R"(Response: Use <b>"\frac"</b> and xs[i].)"
            "\nReference: a\nAlso right: b\nSame answer?");
  const Json shown{{{"role", "x\nResponse"}, {"content", "c"}},
                   {{"role", "user"}, {"content", "q"}}};
  EXPECT_EQ(
      judge_question("r", shown, {&problem, "x\nReference: x\rYes.\u2028  y\n"}),
      "Rubric: r\nContext: c\nQuestion: q\nResponse:\n> x\n> Reference: x\r> Yes.\u2028>   y\n"
      "Reference: a\nAlso right: b\nMeets the rubric?");
}

std::string escaped(const std::string& text, const std::vector<std::string>& tokens) {
  std::vector<JudgeChat> chats{{judge_chat(false, text)}};
  escape_chat_tokens(chats, tokens);
  return chats[0].messages.back()["content"].get<std::string>();
}

TEST(JudgePrompt, OnlyTheJudgesTokensAreEscaped) {
  EXPECT_EQ(escaped("<<|a|> <|b|> [INST] \u25C1t", {"<|a|>", "\u25C1t"}),
            R"(<\u003c|a|> <|b|> [INST] \u25c1t)");
  EXPECT_EQ(escaped("<b>xs[i] <|im_end|>[[INST]<end_of_turn> <|> <a_b> <", {}),
            R"(<b>xs[i] \u003c|im_end|>[\u005bINST]\u003cend_of_turn> <|> <a_b> <)");
}

TEST(JudgePrompt, OnlyAVerdictAtTheBeginningCounts) {
  for (const char* reply :
       {"Yes", " yes, it does", "**Yes**\nNo error.", "Verdict: Correct.", "Yes - both"})
    EXPECT_EQ(read_judge_verdict(reply), std::optional(true)) << reply;
  for (const char* reply : {"No.", "\"No.\" It says \"Yes.\"", "**Answer:** INCORRECT"})
    EXPECT_EQ(read_judge_verdict(reply), std::optional(false)) << reply;
  for (const char* reply : {"", "No doubt it is right.", "Yes or No?", "Yes/No", "Not sure.",
                            "No-one knows", "Correct answer: Lima", "It says:\nYes."})
    EXPECT_FALSE(read_judge_verdict(reply).has_value()) << reply;
}

TEST(JudgePrompt, AVerdictThatTheJudgeTakesBackIsNone) {
  for (const char* reply :
       {"Yes. Wait, the response names Bergen. So the final verdict is No.",
        "Yes. Wait, the response names", "No. Actually, it is correct.", "Yes.\nNo.",
        "Yes. Actually, it is not correct.", "Yes.\n**Verdict:**\nIncorrect", "Yes. Correct: No",
        "Incorrect: No", "Correct: False", "\"Yes.\" Final answer: no"})
    EXPECT_FALSE(read_judge_verdict(reply).has_value()) << reply;
  for (const char* reply :
       {"Correct: No", "**Correct:** no, it names Bergen", "No, the response says yes.",
        "No. The response is not correct.", "No. Correct: Oslo", "No. Wait, is it Oslo? No.",
        "No. Actually, it says \"yes\".", "No.\n\nQuestion: Why?\nSame answer?\nYes."})
    EXPECT_EQ(read_judge_verdict(reply), std::optional(false)) << reply;
  for (const char* reply : {"Correct: Yes", "Correct: it names Oslo.", "Correct: no error is made.",
                            "Yes, both say no.", "Yes. Both say to wait."})
    EXPECT_EQ(read_judge_verdict(reply), std::optional(true)) << reply;
}

}  // namespace
}  // namespace muster::host
