#include "eval/thinking.h"

#include <gtest/gtest.h>

#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "eval/tasks/evaluate.h"

namespace muster::eval {
namespace {

constexpr const char* kPlainTurn = "<|im_start|>assistant\n";
constexpr const char* kOpenTurn = "<|assistant|><think>\n";
constexpr const char* kGptOssTurn = "Hi<|end|><|start|>assistant";
constexpr const char* kMagistralTurn = "Use [THINK]a draft[/THINK].[INST]Hi[/INST]";
constexpr const char* kUnfinished = "(unfinished)";
constexpr bool kEnded = true, kCut = false;

struct ThinkingCase {
  std::string prompt, marker, text;
  bool is_ended;
  std::string answer;
  std::optional<uint32_t> offset;
};

// The settings as a scorer gets them, without the prompt.
Generation scored_generation(const ThinkingCase& one, bool is_awaited) {
  Generation generation{.until = {"Q:"}};
  if (is_awaited) generation.think_end_id = think_end_id_of(one.marker);
  if (is_awaited && !generation.think_end_id) generation.think_end = one.marker;
  ItemList items{Item{.requests = {{one.prompt, "", Kind::kGenerate, generation}}}};
  const Digest before = request_digest(items[0].requests);
  apply_unawaited_think_end(one.marker, items);
  EXPECT_EQ(request_digest(items[0].requests), before);
  return items.read(0, Detail::kScoring).requests[0].generation;
}

Response response_in(const ThinkingCase& one) {
  return {.text = one.text, .answer_offset = one.offset, .is_ended_by_model = one.is_ended};
}

void expect_answers(const std::vector<ThinkingCase>& cases, bool is_awaited = true) {
  for (const ThinkingCase& one : cases) {
    SCOPED_TRACE(one.prompt + " / " + one.marker + " / " + one.text);
    const Generation generation = scored_generation(one, is_awaited);
    const bool is_unfinished = one.answer == kUnfinished;
    const std::string answer = answer_text(generation, response_in(one));
    EXPECT_EQ(answer, is_unfinished ? "" : one.answer);
    EXPECT_EQ(has_unfinished_thinking(generation, response_in(one)), is_unfinished);
    // A scorer gets the answer in this form, and may split it again.
    EXPECT_EQ(answer_text(generation, {.text = answer, .answer_offset = 0}), answer);
  }
}

TEST(Thinking, AModelThatDoesNotThinkHasAnAnswer) {
  expect_answers({
      {kPlainTurn, "</think>", "70", kEnded, "70"},
      {kPlainTurn, "151668", "70", kEnded, "70"},
      {kMagistralTurn, "[/THINK]", "70", kEnded, "70"},
      {kGptOssTurn, "assistantfinal", "final70", kEnded, "70"},
      {"Q: 1\nA:", "</think>", " 70\nQ: 2\nA: <think>", kCut, "70\n"},
      {kPlainTurn, "</think>", "analysis of the sum", kCut, "analysis of the sum"},
      {"Reason in <think> tags.\nA:", "</think>", "70", kEnded, "70"},
      {"<|user|>\n<think> is a tag.<|end|><|assistant|>", "</think>", "70", kEnded, "70"},
  });
}

TEST(Thinking, AnAnswerIsEmptyIfThePromptOrTheTextBeganToThink) {
  expect_answers({
      {kPlainTurn, "</think>", "<think>It is 70", kEnded, kUnfinished},
      {kPlainTurn, "151668", "\n<think>It is 70", kEnded, kUnfinished},
      {kPlainTurn, "</plan>", "Sure. <plan>70", kEnded, kUnfinished},
      {kOpenTurn, "</think>", "It is 70", kEnded, kUnfinished},
      {"A: <think>", "7", "It is 70", kEnded, kUnfinished},
      {"<|assistant|><think>\nWell,\n", "</think>", "70", kEnded, kUnfinished},
      {"A: <plan>", "</plan>", "70", kEnded, kUnfinished},
      {kGptOssTurn, "assistantfinal", "analysis\nIt is 70", kCut, kUnfinished},
      {"<|turn>model\n", "<channel|>", "thought\nIt is 70", kEnded, kUnfinished},
  });
}

TEST(Thinking, MuseGlimmerAndSolarOpenThinkInAMessageOfItsOwn) {
  const std::string glimmer = "Hi<|eot|><|start|>assistant", solar = "Hi<|end|><|begin|>assistant";
  const std::string to_user = "to=user<|message|>";
  EXPECT_EQ(format_before_answer(glimmer)->end, to_user);
  EXPECT_STREQ(format_before_answer(solar)->end, "<|content|>");
  EXPECT_EQ(format_before_answer("<|turn>system\n<|think|>\n<turn|>\n<|turn>model\n"), nullptr);
  for (const bool is_awaited : {true, false}) {
    expect_answers({{glimmer, to_user, " to=selfMaybe 3.assistant to=user70", kEnded, "70"},
                    {glimmer, to_user, " to=user70", kEnded, "70"},
                    {glimmer, to_user, " to=selfMaybe 70", kCut, kUnfinished}},
                   is_awaited);
  }
  expect_answers({{solar, "<|content|>", "Hm.assistant70", kEnded, "70", 12},
                  {solar, "<|content|>", "Maybe 70", kCut, kUnfinished}});
}

TEST(Thinking, APromptShowsTheFormatOfItsFamily) {
  const std::vector<std::pair<std::string, std::string>> families{
      {"<|CHATBOT_TOKEN|><|START_THINKING|>", "<|END_THINKING|>"},
      {"Hi<|end_message|><|message_model|>", "<|content_text|>"},
      {"assistant\n<ifm|think>\n", "</ifm|think>"},
      {"assistant\n<ifm|think_faster>\n", "</ifm|think_faster>"},
      {"<|begin_assistant|>\nHere are my reasoning steps:\n", "[BEGIN FINAL RESPONSE]"}};
  for (const auto& [prompt, marker] : families) {
    const ThinkingFormat* format = format_before_answer(prompt);
    ASSERT_NE(format, nullptr) << prompt;
    EXPECT_EQ(format->end, marker);
    expect_answers({{prompt, marker, "Maybe 70", kCut, kUnfinished},
                    {prompt, marker, "Hm.70", kEnded, "70", 3}});
  }
  const std::string steps = "Here are my reasoning steps: 70";
  expect_answers({{kPlainTurn, "</think>", steps, kEnded, steps}});
}

TEST(Thinking, ACutTextMayHideASpecialOpening) {
  expect_answers({
      {kMagistralTurn, "[/THINK]", "It is 70", kCut, kUnfinished},
      {kPlainTurn, "[/THINK]", "It is 70", kCut, kUnfinished},
      {kPlainTurn, "35", "It is 70", kCut, kUnfinished},
      {kMagistralTurn, "[/THINK]", "Hm.70", kCut, "70", 3},
      {"<|turn>model\n", "<channel|>", "It is 70", kCut, "It is 70"},
      {"<|turn>model\n", "<channel|>", "thought\n70", kCut, "70", 8},
  });
}

TEST(Thinking, AnEndThatTheEngineMissedIsFoundInTheText) {
  expect_answers({
      {kGptOssTurn, "assistantfinal", "analysisQ: 3?assistantfinal70", kEnded, "70"},
      {kGptOssTurn, "</think>", "analysisIt is 3.assistantfinal70", kEnded, "70"},
      {kOpenTurn, "5", "3</think>\n\n70", kEnded, "70"},
  });
}

TEST(Thinking, AModelMayThinkAlthoughThatIsTurnedOff) {
  expect_answers(
      {
          {kPlainTurn, "</think>", "<think>3</think>\n70", kEnded, "70"},
          {kPlainTurn, "151668", "3</think>70Q: 4", kEnded, "70"},
          {kPlainTurn, "</think>", "<think>3", kCut, kUnfinished},
          {kMagistralTurn, "[/THINK]", "It is 70", kCut, "It is 70"},
          {"def f():\n", "</think>", "    return 70", kEnded, "    return 70"},
          {kOpenTurn, "", "3</think>70", kEnded, "3</think>70"},
      },
      /*is_awaited=*/false);
}

TEST(Thinking, ATokenThatAlsoOpensTheThinkingDoesNotEndIt) {
  expect_answers({
      {kGptOssTurn, "200008", "analysisIt is 3", kCut, kUnfinished, 8},
      {kGptOssTurn, "200008", "analysis3assistantfinal70", kEnded, "70", 23},
      {kPlainTurn, "<think>", "<think>3</think>70", kEnded, "70", 7},
  });
}

TEST(Thinking, AWrongMarkerIsDoubted) {
  const auto doubt = [](const ThinkingCase& one) {
    const MarkerDoubt found = doubt_about_marker(scored_generation(one, true), response_in(one));
    if (found.better_marker == nullptr) return std::string();
    return std::string(found.better_marker) + (found.is_certain ? "" : "?");
  };
  EXPECT_EQ(doubt({kGptOssTurn, "200008", "analysis3", kCut, "", 8}),
            "<|channel|>final<|message|>");
  EXPECT_EQ(doubt({kPlainTurn, "</think>", "thought\n3.70", kEnded}), "<channel|>");
  EXPECT_EQ(doubt({kMagistralTurn, "</think>", "3.70", kEnded}), "[/THINK]");
  EXPECT_EQ(doubt({kMagistralTurn, "36", "3.70", kEnded}), "[/THINK]?");
  EXPECT_EQ(doubt({kOpenTurn, "</think>", "3", kEnded}), "");
  EXPECT_EQ(doubt({kOpenTurn, "151668", "3", kCut}), "");
  EXPECT_EQ(doubt({kPlainTurn, "</think>", "70", kEnded}), "");
}

}  // namespace
}  // namespace muster::eval
