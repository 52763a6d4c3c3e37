// A job's request becomes the items of its tasks, in order; what cannot be asked is refused by
// name.
#include "host/tasks/frozen_tasks.h"

#include <gtest/gtest.h>

#include "eval/item.h"
#include "eval/tasks/task.h"

namespace muster::host {
namespace {

pb::JobRequest asking_for(const std::vector<std::string>& tasks) {
  pb::JobRequest request;
  for (const std::string& task : tasks) request.add_tasks(task);
  request.set_limit(3);
  return request;
}

Result<roles::FrozenTasks> from_bundle(const pb::JobRequest& request) {
  pb::JobRow row;
  *row.mutable_request() = request;
  return freeze_tasks(row, eval::no_data());
}

TEST(FrozenTasks, AreTheFirstItemsOfEachTask) {
  const auto tasks = from_bundle(asking_for({"tinyMMLU", "tinyHellaswag"}));
  ASSERT_TRUE(tasks);
  ASSERT_EQ(tasks->size(), 2u);
  EXPECT_EQ((*tasks)[0].task, "tinyMMLU");
  EXPECT_EQ((*tasks)[1].task, "tinyHellaswag");
  for (const roles::FrozenTask& task : *tasks) {
    EXPECT_EQ(task.documents, 100) << "before the limit";
    EXPECT_EQ(task.items.size(), 3u);
    for (const eval::Item& item : task.items) EXPECT_EQ(item.requests.size(), 4u);
  }
}

TEST(FrozenTasks, WhatThereIsNotIsRefused) {
  EXPECT_EQ(from_bundle(asking_for({"tinyMMLU", "tinyGolf"})).error().code, Code::kUnsupported);
  pb::JobRequest request = asking_for({"tinyHellaswag"});
  request.set_num_fewshot(10);
  EXPECT_EQ(from_bundle(request).error().code, Code::kUnsupported);
}

TEST(FrozenTasks, TheErrorIsThatOfTheFirstTaskThatFails) {
  const auto tasks = from_bundle(asking_for({"tinyMMLU", "tinyGolf", "tinyChess", "tinyGo"}));
  ASSERT_FALSE(tasks);
  EXPECT_NE(tasks.error().message.find("tinyGolf"), std::string::npos) << tasks.error().message;
}

TEST(FrozenTasks, NeededSplitsAreThoseOutsideTheBundle) {
  pb::JobRequest request = asking_for({"tinyMMLU", "tinyHellaswag"});
  EXPECT_TRUE(needed_splits(request).empty());
  request.set_default_fewshot(true);
  request.add_tasks("gsm8k");
  request.add_tasks("truthfulqa_mc1");
  request.add_tasks("truthfulqa_mc2");
  std::string names;
  for (const eval::Split& split : needed_splits(request)) {
    names.append(split.repository).append(":").append(split.name).append(" ");
  }
  EXPECT_EQ(names,
            "tinyBenchmarks/tinyHellaswag:train openai/gsm8k:test openai/gsm8k:train "
            "truthfulqa/truthful_qa:validation ");
  request.set_manifest(std::string(32, 'm'));
  EXPECT_TRUE(needed_splits(request).empty());
}

Result<eval::Generation> completed(const pb::ModelPin& model, const eval::Generation& asked) {
  roles::FrozenTasks tasks(1);
  tasks[0].items.push_back({.requests = {{.kind = eval::Kind::kGenerate, .generation = asked}}});
  MUSTER_TRY_STATUS(apply_generation_defaults(model, tasks));
  return tasks[0].items[0].requests[0].generation;
}

TEST(FrozenTasks, GenerationTakesAbsentSettingsFromTheModelAndThenFromTransformers) {
  pb::ModelPin model;
  const eval::Generation sampled{.max_tokens = 8, .temperature = 0.5, .seed = 7, .repeat = 1};
  eval::Generation expected{{}, 8, true, 0.5, 50, 1, 1, {}, 7, 1};
  EXPECT_EQ(completed(model, sampled), expected);

  pb::Generation& defaults = *model.mutable_generation();
  defaults.set_do_sample(true);
  defaults.set_temperature(0.9);
  defaults.set_top_k(20);
  defaults.set_repetition_penalty(1.1);
  defaults.add_end_tokens(2);
  expected = {{}, 8, true, 0.5, 20, 1, 1.1, {2}, 7, 1};
  EXPECT_EQ(completed(model, sampled), expected);

  // The model's do_sample never applies, and a greedy request has no sampling settings.
  expected = {{}, 8, false, 0, 0, 1, 1.1, {2}, 0, 0};
  EXPECT_EQ(completed(model, {.max_tokens = 8, .top_k = 5, .seed = 7, .repeat = 1}), expected);
}

TEST(FrozenTasks, OnlyAChatTaskSamplesAsAGgufFileRecommends) {
  pb::ModelPin model;
  model.mutable_recommended_sampling()->set_temperature(0.6);
  roles::FrozenTasks tasks{{.task = "muster_aime25"}, {.task = "aime25"}};
  for (roles::FrozenTask& task : tasks) {
    task.items.push_back(
        {.requests = {{.kind = eval::Kind::kGenerate, .generation = {.do_sample = true}}}});
  }
  ASSERT_TRUE(apply_generation_defaults(model, tasks));
  EXPECT_EQ(tasks[0].items[0].requests[0].generation.temperature, 0.6);
  EXPECT_EQ(tasks[1].items[0].requests[0].generation.temperature, 1);
}

TEST(FrozenTasks, ATemplatesEndOfTurnJoinsTheModelsEndTokens) {
  pb::ModelPin model;
  for (const uint32_t token : {2U, 9U}) model.mutable_generation()->add_end_tokens(token);
  EXPECT_EQ(completed(model, {.end_tokens = {5}}).value().end_tokens, std::vector({2U, 9U, 5U}));
  EXPECT_EQ(completed(model, {.end_tokens = {9}}).value(), completed(model, {}).value());
}

TEST(FrozenTasks, AThinkEndTokenOutsideTheVocabularyIsRefused) {
  pb::ModelPin model;
  EXPECT_TRUE(completed(model, {.think_end_id = 100}));
  model.set_vocabulary_size(100);
  EXPECT_TRUE(completed(model, {.think_end_id = 99}));
  EXPECT_EQ(completed(model, {.think_end_id = 100}).error().code, Code::kUnsupported);
}

TEST(FrozenTasks, AGenerationObstacleStopsOnlyJobsThatGenerate) {
  pb::ModelPin model;
  model.set_generation_obstacle("it sets num_beams");
  EXPECT_EQ(completed(model, {}).error().code, Code::kUnsupported);
  roles::FrozenTasks tasks = *from_bundle(asking_for({"tinyMMLU"}));
  EXPECT_TRUE(apply_generation_defaults(model, tasks));
}

TEST(FrozenTasks, TheModelsMaxNewTokensReplacesTheTasksLimit) {
  pb::ModelPin model;
  model.mutable_generation()->set_max_tokens(2048);
  EXPECT_EQ(completed(model, {.max_tokens = 8}).value().max_tokens, 2048u);
}

struct MissingIrtFile final : eval::DataSource {
  Result<eval::Rows> read(const eval::Split& split) override { return eval::no_data().read(split); }
  Result<std::string> irt_file() override {
    ++requests;
    return fail(Code::kTryLater, "offline");
  }
  int requests = 0;
};

TEST(FrozenTasks, TheIrtFileIsRequestedOnlyWhereItGivesAnEstimate) {
  const auto requests = [](const pb::JobRequest& request) {
    MissingIrtFile source;
    roles::FrozenTasks tasks = *from_bundle(request);
    attach_irt(tasks, source);
    EXPECT_EQ(tasks[0].irt, nullptr);
    EXPECT_EQ(tasks[0].irt_error, source.requests > 0 ? "offline" : "");
    return source.requests;
  };
  pb::JobRequest request = asking_for({"tinyMMLU"});
  EXPECT_EQ(requests(request), 0);
  request.clear_limit();
  EXPECT_EQ(requests(request), 1);
  request.set_tasks(0, "tinyHellaswag");
  EXPECT_EQ(requests(request), 0);
}

}  // namespace
}  // namespace muster::host
