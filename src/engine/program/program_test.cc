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
  LoadedModel model = load_model(kModel).value();
  std::map<int64_t, std::string> alone;
  for (const Item& item : items) {
    model.decoder.clear_cache();
    alone.merge(answers(model, {item}));
  }
  EXPECT_EQ(alone.size(), items.size());
  EXPECT_THAT(alone[3], HasSubstr("1: the context is white space only"));
  model.decoder.set_threads(3);
  EXPECT_EQ(answers(model, items), alone);
  LoadedModel cramped = load_model(kModel, {cache_bytes_for(model.decoder.spec(), 64)}).value();
  EXPECT_EQ(answers(cramped, items), alone);

  auto mixed = answers(cramped, {items[0], {7, {RollingRequest{words(500)}}}, items[3]});
  EXPECT_THAT(mixed[7], HasSubstr("KV cache"));
  EXPECT_EQ(mixed[1], alone[1]);
  EXPECT_EQ(mixed[4], alone[4]);
}

TEST(Scheduler, ScoresBesideGenerationsAndDropsWithdrawnItems) {
  LoadedModel model = load_model(kModel).value();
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
  LoadedModel model = load_model(kModel).value();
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
  LoadedModel model = load_model(kModel, {cache_bytes_for(spec, 100)}).value();
  EXPECT_EQ(model.decoder.cache_tokens(), 100);
  Scheduler scheduler(model, {.tolerance = 1e-4}, 8);
  for (int id = 0; id < 6; ++id) scheduler.add({{id, {sampling(words(40, id % 2), 2)}}});
  EXPECT_THAT(finished_by_step(scheduler), ElementsAre(ElementsAre(), ::testing::SizeIs(6)));
}

// Texts that never end by themselves.
std::vector<Item> long_texts(int count, int64_t tokens, TokenId end_token) {
  std::vector<Item> items;
  for (int id = 0; id < count; ++id) {
    GenerateRequest request = sampling(words(3, 5 * id), tokens);
    request.decoding.suppressed_tokens = {end_token};
    items.push_back({id, {request}});
  }
  return items;
}

TEST(Scheduler, TextsTakeRoomAsTheyGrow) {
  LoadedModel roomy = load_model(kModel).value();
  const std::vector<Item> items = long_texts(4, 600, roomy.tokenizer.end_token());
  const auto expected = answers(roomy, items);
  const int64_t needed = roomy.decoder.computed_tokens();
  ASSERT_GE(needed, 4 * 600);

  LoadedModel cramped = load_model(kModel, {cache_bytes_for(roomy.decoder.spec(), 1100)}).value();
  EXPECT_EQ(answers(cramped, items), expected);
  EXPECT_GT(cramped.decoder.computed_tokens(), needed);
  EXPECT_LT(cramped.decoder.computed_tokens(), needed * 3 / 2);

  Scheduler scheduler(cramped, {}, 8);
  scheduler.add(items);
  scheduler.step([](int64_t) {});
  EXPECT_EQ(scheduler.generator().running(), 4);
}

TEST(Scheduler, ATextThatOutgrowsTheCacheFailsAlone) {
  const DecoderSpec spec = read_decoder_spec(kModel).value();
  LoadedModel model = load_model(kModel, {cache_bytes_for(spec, 300)}).value();
  std::vector<Item> items = long_texts(2, 400, model.tokenizer.end_token());
  std::get<GenerateRequest>(items[1].requests[0]).max_new_tokens = 20;
  auto texts = answers(model, items);
  EXPECT_THAT(texts[0], HasSubstr("a sequence of 301 tokens needs"));
  EXPECT_THAT(texts[1], HasSubstr("token_ids"));
}

TEST(Scheduler, TheCacheGrowsForTextsButNotForScoring) {
  LoadedModel model = load_model(kModel).value();
  const DecoderOptions options{.cache_bytes = cache_bytes_for(model.decoder.spec(), 64),
                               .text_cache_bytes = cache_bytes_for(model.decoder.spec(), 1000)};
  model.decoder = Decoder::load(kModel, options).value();
  const auto cost_of = [&](const std::vector<Item>& items) {
    const int64_t before = model.decoder.computed_tokens();
    answers(model, items);
    return model.decoder.computed_tokens() - before;
  };
  const Item scored{0, {LoglikelihoodRequest{words(50), " a"}}};
  const int64_t uncached = cost_of({scored});
  cost_of({{0, {LoglikelihoodRequest{words(64, 1), " a"}}}});
  EXPECT_EQ(cost_of({scored}), uncached);
  EXPECT_LE(cost_of(long_texts(4, 60, model.tokenizer.end_token())), 4 * (60 + 6));
}

TEST(LoadedModel, ThreadsAndTheCacheBoundTheBatchOfTexts) {
  LoadedModel model = load_model(kModel).value();
  const int64_t alone = model.decoder.efficient_texts();
  model.decoder.set_threads(2);
  EXPECT_GT(model.decoder.efficient_texts(), alone);
  const LoadedModel cramped =
      load_model(kModel, {cache_bytes_for(model.decoder.spec(), 64)}).value();
  EXPECT_EQ(cramped.decoder.efficient_texts(), 1);
}

TEST(LoadedModel, TheDigestCoversTheWeights) {
  const Path copy = Path(::testing::TempDir()) / ("digest-" + std::to_string(::getpid()));
  std::filesystem::copy(kModel, copy);
  const auto digest_of = [](const Path& directory) {
    LoadedModel model = load_model(directory).value();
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
  const auto sizes = [](int64_t usable, const CacheBounds& bounds) {
    const MemoryPlan plan = plan_memory(2 * kGib, usable, bounds);
    return std::vector{plan.cache, plan.text_cache, plan.max_cache};
  };
  EXPECT_THAT(sizes(10 * kGib, {}), ElementsAre(kGib, 4 * kGib, 8 * kGib));
  EXPECT_THAT(sizes(3 * kGib, {}), ElementsAre(kGib / 2, kGib / 2, kGib));
  EXPECT_THAT(sizes(10 * kGib, {.share = 2 * kGib}), ElementsAre(kGib, 2 * kGib, 8 * kGib));
  EXPECT_THAT(sizes(10 * kGib, {3 * kGib}), ElementsAre(3 * kGib, 3 * kGib, 3 * kGib));
  EXPECT_THAT(sizes(3 * kGib, {3 * kGib}), ElementsAre(kGib, kGib, kGib));
  EXPECT_THAT(sizes(0, {}), ElementsAre(kGib, kGib, ::testing::Gt(8 * kGib)));
}

}  // namespace
}  // namespace muster::engine
