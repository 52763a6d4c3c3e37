#include "wire/results/thinking_notes.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>

#include "eval/thinking.h"
#include "wire/results/finished_task.h"
#include "wire/results/notes.h"
#include "wire/results/sampling_notes.h"
#include "wire/results/task_notes.h"

namespace muster::wire {
namespace {

using testing::Each;
using testing::HasSubstr;
using testing::Not;

struct OneItemTask {
  eval::Request request;
  std::string text, job_marker, note;
};

pb::TaskResult result_of_one_item(const OneItemTask& one) {
  pb::JobRow row;
  row.mutable_request()->set_think_end_token(one.job_marker);
  eval::TaskData task{.note = one.note};
  task.scoring.output = eval::Output::kUnscored;
  task.items.push_back({.requests = {one.request}});
  eval::apply_unawaited_think_end(one.job_marker, task.items);
  pb::ItemResult answer;
  pb::Response& response = *answer.add_responses();
  response.set_text(one.text);
  response.add_token_ids(35);
  response.set_ending(pb::ENDING_END_TOKEN);
  pb::TaskResult result = describe_task(task);
  finish_task(row, task, view_of_answers(task.items, {&answer}), result);
  return result;
}

eval::Request generating(const std::string& prompt, const std::string& marker = "") {
  return {prompt, "", eval::Kind::kGenerate, {.max_tokens = 8, .think_end = marker}};
}

TEST(ThinkingNotes, OnlyThinkingThatBeganIsUnfinished) {
  const auto unfinished = [](const eval::Request& request, const std::string& text) {
    return result_of_one_item({request, text, "</think>"}).unfinished_thinking();
  };
  EXPECT_EQ(unfinished(generating("A:", "</think>"), "70"), 0);
  EXPECT_EQ(unfinished(generating("A:<think>", "</think>"), "70"), 1);
  EXPECT_EQ(unfinished(generating("A:"), "<think>70"), 1);
  EXPECT_EQ(result_of_one_item({generating("A:"), "<think>3</think>70", "</think>"}).note(), "");
}

TEST(ThinkingNotes, AChatTaskStatesItsMode) {
  const std::string harmony =
      "<|start|>system<|message|>Hi\n\nReasoning: medium\n\n<|end|><|start|>assistant";
  const struct {
    std::string prompt, text;
    uint32_t answer_offset;  // 0: the engine found no end of thinking.
    const char *arguments, *line;
  } cases[] = {
      {"A:", "70", 0, "", "Thinking: off."},
      {"A:<think>\n\n</think>\n\n", "70", 0, R"({"reasoning_effort":"low"})", "Thinking: off."},
      {"A:", "<think>\n\n</think>70", 17, "", "Thinking: off."},
      {"A:", "<think>Add 30 and 40.</think>70", 29, "", "Thinking: on."},
      {"A:", "<think>Add", 0, R"({"reasoning_effort":"low"})", "Thinking: on, at low effort."},
      {"A:", "70", 0, R"({"enable_thinking":true})", "Thinking: on."},
      {"A:<think>", "Add", 0, "", "Thinking: on."},
      {"<|think|>A:", "70", 0, "", "Thinking: on."},
      {harmony, "70", 0, "", "Thinking: on, at medium effort."}};
  for (const auto& one : cases) {
    pb::JobRow row;
    row.set_state(pb::JOB_STATE_DONE);
    row.mutable_request()->mutable_lm_eval()->set_template_args(one.arguments);
    eval::TaskData task{.task = "muster_aime25"};
    task.items.push_back({.requests = {generating(one.prompt, "</think>")}});
    pb::ItemResult answer;
    answer.add_responses()->set_text(one.text);
    answer.mutable_responses(0)->set_ending(pb::ENDING_END_TOKEN);
    if (one.answer_offset > 0) answer.mutable_responses(0)->set_answer_offset(one.answer_offset);
    pb::TaskResult& result = *row.mutable_result()->add_tasks() = describe_task(task);
    finish_task(row, task, view_of_answers(task.items, {&answer}), result);
    EXPECT_EQ(protocol_lines(row).back(), one.line) << one.prompt << one.text;
    EXPECT_THAT(note_lines(result_notes(row.result())), Each(Not(HasSubstr("thinking: "))));
  }
}

TEST(ThinkingNotes, NameTheMarkerThatARunLacks) {
  EXPECT_THAT(result_of_one_item({generating("A:<think>"), "3"}).note(), HasSubstr("'</think>'"));
  EXPECT_THAT(result_of_one_item({generating("A:"), "thought\n3.70"}).note(),
              HasSubstr("'<channel|>'"));
  EXPECT_THAT(result_of_one_item({generating("A:", "</think>"), "thought\n3.70"}).note(),
              HasSubstr("seems to need think_end_token='<channel|>'"));
  EXPECT_EQ(result_of_one_item({generating("A:"), "70"}).note(), "");
}

TEST(ThinkingNotes, CountUnexpectedThinkingThatASpecialTokenEnds) {
  EXPECT_THAT(result_of_one_item({generating("A:"), "3.70", "35"}).note(), HasSubstr("unexpected"));
  EXPECT_EQ(result_of_one_item({generating("A:"), "3</think>70", "35"}).note(), "");
  EXPECT_EQ(result_of_one_item({generating("A:"), "70", "36"}).note(), "");
}

TEST(ThinkingNotes, WarnOfChoicesInsideTheThinking) {
  for (const char* prompt : {"<|assistant|><think>\n", "<|start|>assistant"}) {
    EXPECT_THAT(result_of_one_item({{prompt, "A"}}).note(), HasSubstr("task that generates text"));
  }
  for (const char* prompt : {"<think>\n\n</think>\n\n", "Use [THINK] first.[/INST]"})
    EXPECT_EQ(result_of_one_item({{prompt, "A"}}).note(), "");
}

TEST(ThinkingNotes, ATasksManyNotesStayWhole) {
  const std::string clause(300, 'a');
  const std::string notes = clause + "; " + clause + "; short";
  EXPECT_EQ(join_notes(notes_of(result_of_one_item({{"Q", "A"}, "", "", notes}))), notes);
}

}  // namespace
}  // namespace muster::wire
