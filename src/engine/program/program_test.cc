// The scheduler on a small random model, and the division of memory.
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <unistd.h>

#include <filesystem>
#include <fstream>
#include <map>
#include <string>
#include <vector>

#include "base/source_path_for_test.h"
#include "engine/program/loaded_model.h"
#include "engine/program/memory_plan.h"
#include "engine/program/scheduler.h"

namespace muster::engine {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;

const Path kModel = source_path("build/models/random-neox");

std::string words(int count, int first = 0) {
  std::string text;
  for (int i = first; i < first + count; ++i) text.append(" ").append(std::to_string(i % 97));
  return text;
}

GenerateRequest sampling(std::string context, int64_t tokens) {
  return {.context = std::move(context),
          .max_new_tokens = tokens,
          .decoding = {.temperature = 1, .noise_seed = 3},
          .is_for_pool = true};
}

// By item: the responses as JSON text, which keeps all bits, or the failure.
std::map<int64_t, std::string> answers(LoadedModel& model, std::vector<Item> items) {
  Scheduler scheduler(model, {.tolerance = 1e-4}, 8);
  scheduler.add(std::move(items));
  std::map<int64_t, std::string> texts;
  while (scheduler.has_work()) {
    for (const Answer& answer : scheduler.step([](int64_t) {})) {
      std::string& text = texts[answer.item];
      if (!answer.responses) {
        text = std::to_string(answer.failed_request) + ": " + answer.responses.error().message;
        continue;
      }
      for (const Response& response : *answer.responses) text += to_protocol(response).dump();
    }
  }
  return texts;
}

TEST(Scheduler, AnAnswerDependsOnlyOnItsItem) {
  const std::vector<Item> items = {
      {1, {LoglikelihoodRequest{words(40), " a b"}, LoglikelihoodRequest{words(40), " a c"}}},
      {2, {sampling(words(30), 9), RollingRequest{words(50)}}},
      {3, {LoglikelihoodRequest{"a", " b"}, LoglikelihoodRequest{"  ", "b"}}},
      {4, {GenerateRequest{.context = words(35), .max_new_tokens = 5}}},
      {5, {LoglikelihoodRequest{"", words(20)}, RollingRequest{""}}},
      {6, {}}};
  LoadedModel model = load_model(kModel, 0).value();
  std::map<int64_t, std::string> alone;
  for (const Item& item : items) {
    model.decoder.clear_cache();
    alone.merge(answers(model, {item}));
  }
  EXPECT_EQ(alone.size(), items.size());
  EXPECT_THAT(alone[3], HasSubstr("1: the context is white space only"));
  model.decoder.set_threads(3);
  EXPECT_EQ(answers(model, items), alone);
  LoadedModel cramped = load_model(kModel, cache_bytes_for(model.decoder.spec(), 64)).value();
  EXPECT_EQ(answers(cramped, items), alone);

  auto mixed = answers(cramped, {items[0], {7, {RollingRequest{words(500)}}}, items[3]});
  EXPECT_THAT(mixed[7], HasSubstr("KV cache"));
  EXPECT_EQ(mixed[1], alone[1]);
  EXPECT_EQ(mixed[4], alone[4]);
}

TEST(Scheduler, ScoresBesideGenerationsAndDropsWithdrawnItems) {
  LoadedModel model = load_model(kModel, 0).value();
  Scheduler scheduler(model, {.tolerance = 1e-4}, 8);
  std::vector<int64_t> finished, reported;
  const auto step = [&] {
    for (const Answer& answer : scheduler.step([&](int64_t item) { reported.push_back(item); })) {
      finished.push_back(answer.item);
    }
  };
  scheduler.add({{1, {sampling("a", 900)}}, {2, {sampling("b", 4)}}});
  step();
  EXPECT_GE(reported.size(), model.decoder.spec().layers.size());
  scheduler.add({{3, {LoglikelihoodRequest{"c", " d"}}}, {4, {LoglikelihoodRequest{"e", " f"}}}});
  scheduler.withdraw(4);
  step();
  EXPECT_THAT(finished, ElementsAre(3));
  scheduler.withdraw(1);
  const int64_t computed = model.decoder.computed_tokens();
  while (scheduler.has_work()) step();
  EXPECT_THAT(finished, ElementsAre(3, 2));
  EXPECT_EQ(model.decoder.computed_tokens() - computed, 2);
}

// The items that finish in each step, until none is left.
std::vector<std::vector<int64_t>> finished_by_step(Scheduler& scheduler) {
  std::vector<std::vector<int64_t>> steps;
  while (scheduler.has_work()) {
    steps.emplace_back();
    for (const Answer& answer : scheduler.step([](int64_t) {})) steps.back().push_back(answer.item);
  }
  return steps;
}

TEST(Scheduler, TextsWaitInOrderAndChecksPassThem) {
  LoadedModel model = load_model(kModel, 0).value();
  Scheduler scheduler(model, {.tolerance = 1e-4}, 2);
  GenerateRequest check = sampling("e", 1);
  scheduler.add({{0, {check}}});
  const std::vector<Answer> first = scheduler.step([](int64_t) {});
  check.drafts = {{std::get<Generation>(first.at(0).responses->at(0)).tokens, ""}};

  scheduler.add({{1, {sampling("d", 2)}}, {2, {sampling("c", 4)}}, {3, {sampling("b", 1)}}});
  scheduler.add({{4, {sampling("a", 1)}}, {5, {sampling("a", 1)}}, {6, {check}}});
  int64_t running = 0;
  const auto answers = scheduler.step([&](int64_t) { running = scheduler.generator().running(); });
  EXPECT_EQ(running, 3);
  EXPECT_EQ(answers.at(0).item, 6);
  EXPECT_EQ(scheduler.generator().running(), 2);
  scheduler.withdraw(4);
  EXPECT_THAT(finished_by_step(scheduler),
              ElementsAre(ElementsAre(1), ElementsAre(3), ElementsAre(2, 5)));
  EXPECT_EQ(scheduler.generator().generated_tokens(), 1 + 2 + 4 + 1 + 1);
}

TEST(Scheduler, SamplesShareTheirPromptInAnyOrder) {
  const DecoderSpec spec = read_decoder_spec(kModel).value();
  LoadedModel model = load_model(kModel, cache_bytes_for(spec, 100)).value();
  EXPECT_EQ(model.decoder.cache_tokens(), 100);
  Scheduler scheduler(model, {.tolerance = 1e-4}, 8);
  for (int id = 0; id < 6; ++id) scheduler.add({{id, {sampling(words(40, id % 2), 2)}}});
  EXPECT_THAT(finished_by_step(scheduler), ElementsAre(ElementsAre(), ::testing::SizeIs(6)));
}

TEST(LoadedModel, ThreadsAndTheCacheBoundTheBatchOfTexts) {
  LoadedModel model = load_model(kModel, 0).value();
  const int64_t alone = model.decoder.efficient_texts();
  model.decoder.set_threads(2);
  EXPECT_GT(model.decoder.efficient_texts(), alone);
  const LoadedModel cramped = load_model(kModel, cache_bytes_for(model.decoder.spec(), 64)).value();
  EXPECT_EQ(cramped.decoder.efficient_texts(), 1);
}

TEST(LoadedModel, TheDigestCoversTheWeights) {
  const Path copy = Path(::testing::TempDir()) / ("digest-" + std::to_string(::getpid()));
  std::filesystem::copy(kModel, copy);
  const auto digest_of = [](const Path& directory) {
    LoadedModel model = load_model(directory, 0).value();
    return model.digest().value();
  };
  const Digest original = digest_of(kModel);
  EXPECT_EQ(digest_of(copy), original);
  std::fstream(copy / "model.safetensors", std::ios::in | std::ios::out | std::ios::binary)
      .seekp(-4, std::ios::end)
      .put('x');
  EXPECT_NE(digest_of(copy), original);
  std::filesystem::remove_all(copy);
}

TEST(MemoryPlan, TheCacheTakesWhatMemoryAndTheUserAllow) {
  constexpr int64_t kGib = int64_t{1} << 30;
  const auto sizes = [](const MemoryPlan& plan) { return std::pair(plan.cache, plan.max_cache); };
  EXPECT_EQ(sizes(plan_memory(2 * kGib, 10 * kGib, 0)), std::pair(kGib, 8 * kGib));
  EXPECT_EQ(sizes(plan_memory(2 * kGib, 3 * kGib, 0)), std::pair(kGib / 2, kGib));
  EXPECT_EQ(sizes(plan_memory(2 * kGib, 10 * kGib, 3 * kGib)), std::pair(3 * kGib, 3 * kGib));
  EXPECT_EQ(sizes(plan_memory(2 * kGib, 3 * kGib, 3 * kGib)), std::pair(kGib, kGib));
  EXPECT_EQ(plan_memory(2 * kGib, 0, 0).cache, kGib);
}

}  // namespace
}  // namespace muster::engine
