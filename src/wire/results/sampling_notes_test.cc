#include "wire/results/sampling_notes.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <array>
#include <string_view>

#include "eval/task_data.h"
#include "wire/results/finished_task.h"

namespace muster::wire {
namespace {

using testing::HasSubstr;

// Two documents with two samples each. Each letter is the text of a sample.
pb::TaskResult sampled_result(eval::Generation settings, std::string_view texts,
                              const pb::JobRow& row = {}) {
  settings.max_tokens = 8;
  eval::ItemList documents;
  for (const int64_t doc_id : {0, 1})
    documents.push_back(
        {.doc_id = doc_id, .requests = {{"q", "", eval::Kind::kGenerate, settings}}});
  const eval::TaskData task{.items = documents.repeated(2)};
  std::array<pb::ItemResult, 4> answers;
  for (size_t i = 0; i < texts.size(); ++i)
    answers.at(i).add_responses()->set_text(std::string(texts.substr(i, 1)));
  pb::TaskResult result = describe_task(task);
  finish_task(row, task,
              view_of_answers(task.items, {&answers[0], &answers[1], &answers[2], &answers[3]}),
              result);
  return result;
}

TEST(SamplingNote, NamesEachNarrowSettingWithItsOriginAndRemedy) {
  pb::JobRow row;
  row.mutable_model()->mutable_generation()->set_top_k(1);
  row.mutable_request()->set_gen_kwargs(R"({"temperature":0.001})");
  EXPECT_EQ(sampled_result({.do_sample = true, .temperature = 0.7, .top_k = 1}, "aabb", row).note(),
            "all samples of each document are equal, because sampling is as good as greedy with "
            "top_k=1 (from the model's generation_config.json); set top_k=50 in --gen_kwargs");
  EXPECT_EQ(
      sampled_result({.do_sample = true, .temperature = 0.001, .min_p = 1}, "aabc", row).note(),
      "sampling is as good as greedy with temperature=0.001 (from --gen_kwargs), min_p=1 (from "
      "the task or request); set temperature=0.6,min_p=0 in --gen_kwargs");
  EXPECT_THAT(sampled_result({.do_sample = true, .top_p = 0.001}, "abcd").note(),
              HasSubstr("set top_p=0.95"));
}

TEST(SamplingNote, ReportsEqualSamplesUnderAnySettings) {
  const eval::Generation settings{.do_sample = true, .temperature = 0.2, .top_k = 0};
  EXPECT_THAT(sampled_result(settings, "aabb").note(),
              HasSubstr("are equal with temperature=0.2 (from the task or request), so"));
  EXPECT_EQ(sampled_result(settings, "aaab").note(), "");
  EXPECT_EQ(sampled_result(settings, "a").note(), "");
}

TEST(AppliedGeneration, HasOnlyTheNumbersAndSwitchesThatApplied) {
  eval::Generation settings{.until = {"private"},
                            .do_sample = true,
                            .top_k = 20,
                            .repetition_penalty = 1.5,
                            .suppressed_tokens = {7},
                            .think_end = "private"};
  pb::Generation expected;
  expected.set_max_tokens(8);
  expected.set_do_sample(true);
  expected.set_top_k(20);
  expected.set_repetition_penalty(1.5);
  EXPECT_EQ(sampled_result(settings, "abcd").generation().DebugString(), expected.DebugString());
  settings.do_sample = false;
  EXPECT_FALSE(sampled_result(settings, "aabb").generation().has_top_k());
}

TEST(AppliedGeneration, LacksWhatTheServerRefused) {
  pb::JobRow row;
  row.mutable_model()->mutable_served()->add_dropped_settings("top_p");
  const pb::TaskResult result = sampled_result({.do_sample = true, .top_p = 0.01}, "abcd", row);
  EXPECT_FALSE(result.generation().has_top_p());
  EXPECT_EQ(result.note(), "");
}

TEST(Protocol, SaysWhereEachSettingOfAChatTaskComesFrom) {
  pb::JobRow row;
  row.set_state(pb::JOB_STATE_DONE);
  pb::TaskResult& task = *row.mutable_result()->add_tasks() =
      sampled_result({.do_sample = true, .temperature = 0.7, .top_k = 50, .top_p = 0.9}, "abcd");
  EXPECT_THAT(protocol_lines(row), testing::IsEmpty());
  task.set_task("muster_aime25");
  task.set_repeats(2);
  row.mutable_model()->mutable_generation()->set_top_p(0.9);
  row.mutable_request()->set_gen_kwargs(R"({"temperature":0.7})");
  EXPECT_THAT(protocol_lines(row),
              testing::ElementsAre(
                  "Samples per question: 2.",
                  "Sampling: temperature=0.7 (from --gen_kwargs); top_p=0.9 (the model's own); "
                  "top_k=50 (transformers' default, as the model states none).",
                  testing::StartsWith("Token limit: 8 ")));
  row.mutable_model()->mutable_served();
  *task.mutable_generation() = sampled_result({.do_sample = true}, "abcd").generation();
  EXPECT_EQ(protocol_lines(row).at(1), "Sampling: the server's own.");
}

TEST(AppliedGeneration, IsUnknownForAnImport) {
  pb::JobRow row;
  row.set_is_imported(true);
  EXPECT_FALSE(sampled_result({.do_sample = true}, "aabb", row).has_generation());
}

}  // namespace
}  // namespace muster::wire
