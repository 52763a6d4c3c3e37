// A model may take longer to load than a lease lasts: its load is never lost, whoever waits for it
// hears that it goes on, and nobody waits for a model that is of no use any more.
#include "io/engine/engine_process.h"

#include <fcntl.h>
#include <gtest/gtest.h>
#include <sys/stat.h>
#include <unistd.h>

#include <atomic>
#include <cstdlib>
#include <stdexcept>

#include "base/cause.h"
#include "base/source_path_for_test.h"
#include "compat/pins.h"
#include "io/collecting_inbox.h"
#include "wire/model/capabilities.h"
#include "wire/pages/item_requests.h"

namespace muster::io {
namespace {

// Every model is here, but "slow" is fetched until nobody wants it, and "odd" throws.
class Source final : public ModelSource {
 public:
  Result<Path> obtain(const pb::ModelPin& model, const Fetch& fetch) override {
    if (model.commit() == "odd") throw std::runtime_error("an odd\nmodel");
    if (model.commit() == "slow") {
      fetch.say("fetching");
      while (!fetch.stopped()) std::this_thread::yield();
      return fail(Code::kInterrupted, "stopped");
    }
    return Path("/nowhere") / model.commit();
  }
  bool still_has(const Path& /*place*/, const pb::ModelPin& /*model*/) override { return !changed; }

  void release(const pb::ModelPin& /*model*/) override { ++released; }

  std::atomic<int> released = 0;
  std::atomic<bool> changed = false;  // Somebody has written its files anew.
};

class EngineProcessTest : public ::testing::Test {
 protected:
  void SetUp() override {
    folder = Path(::testing::TempDir()) / ("engine-" + std::to_string(::getpid()));
    std::filesystem::remove_all(folder);
    std::filesystem::create_directories(folder);
    ::setenv("MUSTER_STAND_IN", folder.c_str(), 1);
    options.abilities.add_engines("native");
    restart();
  }
  void restart() {
    EngineProcess::Options complete = options;
    complete.abilities.clear_engines();
    for (const std::string& name : options.abilities.engines())
      wire::add_engine(*find_engine(name), complete.abilities);
    engine = std::make_unique<EngineProcess>(complete, source, answers);
  }
  void TearDown() override {
    engine.reset();
    std::filesystem::remove_all(folder);
  }

  // Makes the stand-in's loads or scores end only when they are let go.
  void hold(const char* what) const { ASSERT_EQ(::mkfifo((folder / what).c_str(), 0600), 0); }
  // Blocks until the stand-in is at it.
  [[nodiscard]] int wait_for(const char* what) const {
    return ::open((folder / what).c_str(), O_WRONLY | O_CLOEXEC);
  }
  static void let_go(int held, std::string_view words = "") {
    EXPECT_EQ(::write(held, words.data(), words.size()), static_cast<ssize_t>(words.size()));
    ::close(held);
  }
  [[nodiscard]] size_t starts() const { return read_file(folder / "starts", 1000)->size() / 6; }

  void load(const std::string& commit) {
    pin.set_commit(commit);
    engine->load(pb::ROLE_WORKER, {pin});
  }
  void score(uint64_t id) { score_all({id}); }
  void score_all(const std::vector<uint64_t>& ids) {
    roles::ScoreItems items;
    pb::ItemRequests requests;
    requests.add_requests()->set_context("a");
    requests.mutable_requests(0)->set_continuation("b");
    for (const uint64_t id : ids) items.items.push_back({id, requests});
    engine->score(pb::ROLE_WORKER, items);
  }
  void withdraw(uint64_t id) { engine->stop_scoring({{id}}); }
  // Lets the stand-in answer the item that it holds, and all later ones.
  void let_all_go(int held, std::string_view words = "") const {
    std::filesystem::remove(folder / "score");
    let_go(held, words);
  }
  // The next event that is a T; what comes before it is progress.
  template <typename T>
  T wait() {
    while (true) {
      auto event = answers.wait_any();
      if (auto* wanted = std::get_if<T>(&event)) return *wanted;
      EXPECT_TRUE(std::holds_alternative<roles::ModelLoading>(event) ||
                  std::holds_alternative<roles::Scoring>(event));
    }
  }
  void load_first() {
    load("first");
    ASSERT_TRUE(wait<roles::ModelLoaded>().numeric_class);
  }

  Path folder;
  pb::ModelPin pin;
  EngineProcess::Options options{{source_path("tests/support/stand_in_engine.py"), 1}};
  Source source;
  CollectingInbox answers;
  std::unique_ptr<EngineProcess> engine;
};

TEST_F(EngineProcessTest, ModelsStayLoadedWhileMemoryAllows) {
  options.max_models = 2;
  options.abilities.set_memory_bytes(uint64_t{16} << 30);
  restart();
  uint64_t id = 0;
  const auto starts_after = [&](const std::vector<std::string>& commits) {
    for (const std::string& commit : commits) {
      load(commit);
      EXPECT_TRUE(wait<roles::ModelLoaded>().commit.starts_with(commit));
      score(++id);
      EXPECT_TRUE(wait<roles::ItemScored>().scores);
    }
    return starts();
  };
  EXPECT_EQ(starts_after({"a", "b", "a", "b"}), 2u);
  EXPECT_EQ(starts_after({"c", "b"}), 3u);
  EXPECT_EQ(starts_after({"a"}), 4u);
  pin.set_bytes(uint64_t{6} << 30);
  EXPECT_EQ(starts_after({"d", "e", "d"}), 7u);
}

TEST_F(EngineProcessTest, OnlyALoadOfTheSameModelTakesOverAPreload) {
  for (const std::string wanted : {"first", "second"}) {
    restart();
    std::filesystem::remove(folder / "starts");
    hold("load");
    pin.set_commit("first");
    engine->preload(pin);
    const int loading = wait_for("load");
    std::filesystem::remove(folder / "load");
    let_go(loading);
    load(wanted);
    EXPECT_EQ(wait<roles::ModelLoaded>().commit, wanted);
    pin.set_commit("late");
    engine->preload(pin);
    score(1);
    EXPECT_TRUE(wait<roles::ItemScored>().scores);
    EXPECT_EQ(starts(), wanted == "first" ? 1u : 2u);
  }
}

TEST_F(EngineProcessTest, AFailedPreloadIsNotReported) {
  std::atomic<int> polls = 0;
  options.check_available = [&] {
    ++polls;
    return Status();
  };
  restart();
  pin.set_commit("odd");
  engine->preload(pin);
  for (const int seen = polls; polls < seen + 6; std::this_thread::yield()) withdraw(0);
  load_first();
  engine.reset();
}

TEST_F(EngineProcessTest, AfterACrashTheModelIsLoadedAgainAndWhoeverWaitsHearsSo) {
  load_first();
  hold("load");
  hold("score");
  score(1);
  let_go(wait_for("score"), "crash");
  EXPECT_FALSE(wait<roles::ItemScored>().scores);
  const int loading = wait_for("load");  // Before anybody has asked for another item.
  score(2);
  for (int second = 0; second < 3; ++second) EXPECT_EQ(wait<roles::Scoring>().id, 2u);
  let_go(loading);
  let_go(wait_for("score"));
  const auto scored = wait<roles::ItemScored>();
  EXPECT_EQ(scored.id, 2u);
  EXPECT_TRUE(scored.scores);
  EXPECT_EQ(starts(), 2u);
}

TEST_F(EngineProcessTest, AChildsProgressRenewsEachOfItsLeases) {
  load_first();
  ASSERT_TRUE(write_file_atomically(folder / "progress", ""));
  hold("score");
  score_all({1, 2});
  score_all({3, 4});
  const int scoring = wait_for("score");
  while (wait<roles::Scoring>().id != 3) {
  }
  for (const uint64_t id : {1, 3}) EXPECT_EQ(wait<roles::Scoring>().id, id);
  let_all_go(scoring);
}

TEST_F(EngineProcessTest, ASlowModelStaysDuringTheLoanAndAReloadIsNotIdle) {
  std::atomic<int> polls = 0;
  options.check_available = [&] {
    ++polls;
    return Status();
  };
  options.unload_after = std::chrono::milliseconds(500);
  options.slow_load = {};
  options.keeps_slow_model = true;
  restart();
  hold("load");
  load("first");
  const auto stay_idle = [&] {
    std::this_thread::sleep_for(options.unload_after);
    for (const int seen = polls; polls < seen + 6; std::this_thread::yield()) withdraw(0);
  };
  int loading = wait_for("load");
  stay_idle();
  let_go(loading);
  EXPECT_TRUE(wait<roles::ModelLoaded>().numeric_class);
  stay_idle();
  hold("score");
  score(1);
  let_all_go(wait_for("score"), "crash");
  EXPECT_FALSE(wait<roles::ItemScored>().scores);
  loading = wait_for("load");
  wait<roles::ModelLoading>();
  engine->stop_scoring({.ids = {}, .ends_loan = true});
  stay_idle();
  let_go(loading);
  EXPECT_TRUE(wait<roles::ModelLoaded>().numeric_class);
  EXPECT_EQ(wait<roles::ModelLoaded>().numeric_class.error().cause, Cause::kUnloadedWhenIdle);
  engine.reset();
}

TEST_F(EngineProcessTest, AModelIsLoadedAgainWhereItWasAndAnotherWhereverItCan) {
  options.abilities.add_engines("transformers");
  options.abilities.set_gpu_memory_bytes(8'000'000'000);
  restart();
  pin.set_parameters(4'000'000'000);
  load_first();
  pin.clear_parameters();
  hold("score");
  score(1);
  let_go(wait_for("score"), "crash");
  EXPECT_FALSE(wait<roles::ItemScored>().scores);
  score(2);
  let_go(wait_for("score"));
  EXPECT_TRUE(wait<roles::ItemScored>().scores);
  load("second");
  EXPECT_TRUE(wait<roles::ModelLoaded>().numeric_class);
  EXPECT_EQ(*read_file(folder / "devices", 1000), "cpu\ncpu\ncuda\n");
}

TEST_F(EngineProcessTest, AddsUpTheTokensOfAllChildrenAndSendsTheCacheSize) {
  load_first();
  score_all({1, 2});
  for (int i = 0; i < 2; ++i) EXPECT_TRUE(wait<roles::ItemScored>().scores);
  load("second");
  EXPECT_TRUE(wait<roles::ModelLoaded>().numeric_class);
  score(3);
  EXPECT_TRUE(wait<roles::ItemScored>().scores);
  EXPECT_EQ(engine->computed_tokens(), 30u);

  options.children.kv_cache_bytes = 5'000'000'000;
  restart();
  load_first();
  EXPECT_EQ(read_file(folder / "caches", 100).value_or(""), "5000000000\n");
}

TEST_F(EngineProcessTest, AJobThatMayGenerateLeavesANativeEngineThatCannot) {
  ASSERT_TRUE(write_file_atomically(folder / "kinds", "loglikelihood rolling"));
  options.abilities.add_engines("transformers");
  restart();
  load_first();
  pin.set_native_obstacle(compat::kNotForRelease1);
  load_first();
  std::filesystem::remove(folder / "kinds");
  load_first();
  EXPECT_EQ(read_file(folder / "engines", 100).value_or(""),
            "native\nnative\ntransformers\nnative\n");
}

TEST_F(EngineProcessTest, AnswersALeaseItemByItemWithTheMeasuredTolerance) {
  load_first();
  score_all({1, 2, 3});
  for (const uint64_t id : {1, 2, 3}) {
    const auto scored = wait<roles::ItemScored>();
    EXPECT_EQ(scored.id, id);
    ASSERT_TRUE(scored.scores);
    EXPECT_EQ(scored.scores->tolerance, 0.25);
  }
}

TEST_F(EngineProcessTest, AWithdrawalLeavesTheEngineRunning) {
  options.children.hung_after = std::chrono::hours(1);
  restart();
  load_first();
  hold("score");
  score_all({1, 2, 3});
  const int scoring = wait_for("score");
  withdraw(1);
  withdraw(2);
  let_all_go(scoring);
  EXPECT_EQ(wait<roles::ItemScored>().id, 3u) << "those that were withdrawn are not answered";
  EXPECT_EQ(starts(), 1u);
}

TEST_F(EngineProcessTest, AHungEngineIsReplacedAndWithdrawalsDoNotInterruptTheReload) {
  options.children.hung_after = {};
  restart();
  load_first();
  hold("load");
  hold("score");
  score(1);
  const int scoring = wait_for("score");
  withdraw(1);
  const int loading = wait_for("load");  // The next child loads without being asked.
  ::close(scoring);
  for (const uint64_t id : {2, 3}) {
    score(id);
    EXPECT_EQ(wait<roles::Scoring>().id, id);
    withdraw(id);
  }
  score(5);
  let_go(loading);
  let_go(wait_for("score"));
  EXPECT_EQ(wait<roles::ItemScored>().id, 5u);
  EXPECT_EQ(starts(), 2u);
}

TEST_F(EngineProcessTest, ACrashFailsOneItemAndTheOthersGoToTheNextChild) {
  load_first();
  hold("score");
  score_all({1, 2, 3});
  let_all_go(wait_for("score"), "crash");
  for (const uint64_t id : {1, 2, 3}) {
    const auto scored = wait<roles::ItemScored>();
    EXPECT_EQ(scored.id, id);
    EXPECT_EQ(scored.scores.has_value(), id != 1);
  }
}

TEST_F(EngineProcessTest, NanIsNeverAScore) {
  load_first();
  hold("score");
  score_all({1, 2});
  let_all_go(wait_for("score"), "nan");
  const auto scores = wait<roles::ItemScored>().scores;
  ASSERT_FALSE(scores);
  EXPECT_NE(scores.error().message.find("not finite"), std::string::npos) << scores.error().message;
  EXPECT_TRUE(wait<roles::ItemScored>().scores);
}

TEST_F(EngineProcessTest, UsesTransformersWhereTheNativeEngineRefusesOrCannotFit) {
  options.abilities.add_engines("transformers");
  options.abilities.set_memory_bytes(10'000'000'000);
  restart();
  load_first();
  EXPECT_EQ(*read_file(folder / "engines", 1000), "native\n");
  pin.set_parameters(3'000'000'000);
  pin.set_bytes(12'000'000'000);  // In float32.
  pin.set_dtype("bfloat16");
  load_first();
  EXPECT_EQ(*read_file(folder / "engines", 1000), "native\ntransformers\n");
  pin.Clear();
  ASSERT_TRUE(write_file_atomically(folder / "native", ""));
  load_first();
  EXPECT_EQ(*read_file(folder / "engines", 1000), "native\ntransformers\nnative\ntransformers\n");
}

TEST_F(EngineProcessTest, AGpuGoesThroughTransformers) {
  options.abilities.add_engines("transformers");
  options.abilities.set_gpu_memory_bytes(8'000'000'000);
  restart();
  load_first();
  EXPECT_EQ(*read_file(folder / "engines", 1000), "transformers\n");
}

TEST_F(EngineProcessTest, AModelThatDoesNotFitIsRefusedWithBothNumbers) {
  options.abilities.set_memory_bytes(2'000'000'000);
  restart();
  pin.set_bytes(2'000'000'000);
  load("large");
  EXPECT_EQ(wait<roles::ModelLoaded>().numeric_class.error().message,
            "this machine needs 2.7 GB of memory and has 2.0 GB");
}

TEST_F(EngineProcessTest, FilesStayUntilTheirUnloadWhichSparesAnotherModel) {
  pin.mutable_shared()->add_files();
  load_first();
  const pb::ModelPin shared = pin;
  pin.clear_shared();
  load("second");
  ASSERT_TRUE(wait<roles::ModelLoaded>().numeric_class);
  EXPECT_EQ(source.released, 0);
  engine->unload(shared);
  score(1);
  EXPECT_TRUE(wait<roles::ItemScored>().scores);
  engine->unload(pin);
  score(2);
  EXPECT_FALSE(wait<roles::ItemScored>().scores);
  EXPECT_EQ(source.released, 2);
}

TEST_F(EngineProcessTest, AModelThatNobodyWantsAnyMoreKeepsNobodyWaiting) {
  load("slow");
  wait<roles::ModelLoading>();
  load("first");
  const auto first = wait<roles::ModelLoaded>();
  EXPECT_EQ(first.commit, "first") << "the slow one needs no answer";
  EXPECT_TRUE(first.numeric_class);

  hold("load");
  load("second");
  ::close(wait_for("load"));
  EXPECT_TRUE(wait<roles::ModelLoaded>().numeric_class);
  load("third");
  const int third = wait_for("load");
  load("fourth");  // The child that loads the third is ended.
  ::close(third);
  while (wait<roles::ModelLoading>().commit != "fourth") {
  }
  ::close(wait_for("load"));
  const auto fourth = wait<roles::ModelLoaded>();
  EXPECT_EQ(fourth.commit, "fourth");
  EXPECT_TRUE(fourth.numeric_class);
  load("slow");
  wait<roles::ModelLoading>();
  engine.reset();  // Does not wait for it either.
}

TEST_F(EngineProcessTest, ItemsOnTopOfTheBoundAreAnsweredAtOnce) {
  load_first();
  hold("score");
  score(1);
  const int scoring = wait_for("score");
  for (uint64_t id = 2; id <= EngineProcess::kMostWaiting + 1; ++id) score(id);
  const auto refused = wait<roles::ItemScored>();
  EXPECT_EQ(refused.id, EngineProcess::kMostWaiting + 1);
  EXPECT_EQ(refused.scores.error().code, Code::kTryLater);
  for (uint64_t id = 1; id <= EngineProcess::kMostWaiting; ++id) withdraw(id);
  score(1000);
  let_all_go(scoring);
  EXPECT_EQ(wait<roles::ItemScored>().id, 1000u) << "there is room again";
}

TEST_F(EngineProcessTest, WhyAModelCannotBeLoadedDoesNotSayWhereItLies) {
  hold("load");
  load("first");
  let_go(wait_for("load"), "refuse");
  const auto loaded = wait<roles::ModelLoaded>();
  ASSERT_FALSE(loaded.numeric_class);
  EXPECT_EQ(loaded.numeric_class.error().code, Code::kUnsupported);
  EXPECT_EQ(loaded.numeric_class.error().message,
            "first/config.json: odd; the transformers engine may run this model: install it with "
            "'./dev install --extras transformers', or with the wheel's extra [transformers]");
}

TEST_F(EngineProcessTest, WhatIsOddAboutAModelIsSaidOfThatOneAlone) {
  ASSERT_TRUE(write_file_atomically(folder / "note", "an odd\nhead"));
  load("first");
  EXPECT_EQ(wait<roles::ModelLoaded>().note, "an odd head");
  std::filesystem::remove(folder / "note");
  load("second");
  EXPECT_EQ(wait<roles::ModelLoaded>().note, "");
}

// What was mapped, or is loaded after a crash, was another model's under the name of this one.
TEST_F(EngineProcessTest, AModelThatWasWrittenAnewIsNotScored) {
  load_first();
  source.changed = true;
  score(1);
  const auto unloaded = wait<roles::ModelLoaded>().numeric_class;
  ASSERT_FALSE(unloaded);
  EXPECT_EQ(unloaded.error().code, Code::kFailed) << "another machine may have the right one";
  EXPECT_EQ(unloaded.error().cause, Cause::kModelChanged);
  EXPECT_FALSE(wait<roles::ItemScored>().scores);
  source.changed = false;
  load_first();
  score(3);
  EXPECT_TRUE(wait<roles::ItemScored>().scores);
  EXPECT_EQ(starts(), 2u);
}

TEST_F(EngineProcessTest, WhatIsThrownIsAnAnswer) {
  load("odd");
  EXPECT_EQ(wait<roles::ModelLoaded>().numeric_class.error().message, "an odd model");
  load_first();
  score(1);
  EXPECT_TRUE(wait<roles::ItemScored>().scores);
}

pb::ItemRequests generate_item() {
  pb::ItemRequests item;
  wire::pack_requests(
      {{"a", "", eval::Kind::kGenerate, {.until = {"x"}, .max_tokens = 2, .top_k = 0}}},
      *item.mutable_requests());
  item.set_digest(std::string(32, '\xff'));
  item.add_drafts()->add_token_ids(7);
  return item;
}

TEST(EngineMessages, CarryEachKindOfRequest) {
  EXPECT_EQ(item_message({1, generate_item()})["requests"].dump(),
            R"([{"kind":"generate","context":"a","until":["x"],"max_gen_toks":2,"end_tokens":[],)"
            R"("noise_seed":9223372036854775807,"drafts":[[7]],"top_k":0,"draft_classes":[""],)"
            R"("check":{"block":1024,"base":3.0,"per_token":0.01,"refute":2.0}}])");
  pb::ItemRequests others;
  wire::pack_requests({{"a", "b"}, {"", "c", eval::Kind::kRolling}}, *others.mutable_requests());
  EXPECT_EQ(item_message({1, others})["requests"].dump(),
            R"([["a","b"],{"kind":"rolling","text":"c"}])");
}

TEST(EngineMessages, AGenerationIsReadOnlyIfItFitsItsRequest) {
  const auto read = [](const Json& change) {
    Json result = Json::parse(
        R"({"text":"b","token_ids":[7,8],"loglikelihood":-1.5,)"
        R"("logprobs":[-1,-0.5],"ending":"limit","answer_offset":0,"repairable":[0,9]})");
    result.update(change);
    return read_scores({{"model_digest", "d"}, {"results", Json::array({result})}},
                       generate_item());
  };
  const auto scores = read({{"is_greedy", false}});
  ASSERT_TRUE(scores);
  EXPECT_EQ(scores->responses[0].ShortDebugString(),
            R"(loglikelihood: -1.5 tokens: 2 text: "b" token_ids: 7 token_ids: 8 )"
            "ending: ENDING_LIMIT answer_offset: 0 logprobs: -1 logprobs: -0.5 repairable: 0");
  for (const char* change :
       {R"({"token_ids":[]})", R"({"token_ids":[1,2,3]})", R"({"token_ids":[-1]})",
        R"({"token_ids":[4294967297]})", R"({"text":1})", R"({"logprobs":[-1]})",
        R"({"ending":null})", R"({"ending":"segment"})", R"({"loglikelihood":null})"}) {
    EXPECT_FALSE(read(Json::parse(change))) << change;
  }
  EXPECT_FALSE(read({{"text", std::string(129, 'x')}}));
}

TEST_F(EngineProcessTest, APackedLoadThatCrashesOrHangsCostsOneChild) {
  options.abilities.add_engines("llama");
  options.abilities.add_engines("transformers");
  restart();
  pin.set_dtype(kPackedDtype);
  hold("load");
  load("crashes");
  let_go(wait_for("load"), "crash");
  EXPECT_FALSE(wait<roles::ModelLoaded>().numeric_class);
  load("sound");
  let_go(wait_for("load"));
  EXPECT_TRUE(wait<roles::ModelLoaded>().numeric_class);
  EXPECT_EQ(*read_file(folder / "engines", 1000), "llama\nllama\n");

  options.children.max_load_stall = std::chrono::seconds(1);
  restart();
  load("hangs");
  const auto hung = wait<roles::ModelLoaded>().numeric_class;
  ASSERT_FALSE(hung);
  EXPECT_EQ(hung.error().code, Code::kUnsupported);
  EXPECT_TRUE(hung.error().message.starts_with("the engine made no progress loading"));
}

}  // namespace
}  // namespace muster::io
