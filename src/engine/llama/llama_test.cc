// The parts that need no libllama. tests/llama has the others.
#include <fcntl.h>
#include <gtest/gtest.h>
#include <signal.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cmath>
#include <cstdio>
#include <cstdlib>
#include <vector>

#include "engine/llama/cache_plan.h"
#include "engine/llama/confinement.h"
#include "engine/llama/logits.h"
#include "engine/llama/memory_budget.h"
#include "engine/llama/temporary_folder.h"

namespace muster::engine::llama {
namespace {

TEST(Logits, TheSummaryEqualsAPlainComputation) {
  for (const Kernels* kernels : instruction_sets()) {
    for (const int size : {2, 17, 2048, 50'001}) {
      std::vector<float> logits;
      double sum = 0;
      for (int i = 0; i < size; ++i)
        sum += std::exp(double{logits.emplace_back(std::round(90 * std::sin(i)) / 10)});
      const Prediction summary = summarize_logits(*kernels, logits);
      EXPECT_NEAR(summary.log_sum_exp, std::log(sum), 1e-5);
      EXPECT_EQ(summary.top_token, std::ranges::max_element(logits) - logits.begin());
      std::ranges::sort(logits, std::greater<>());
      EXPECT_EQ(summary.top, logits[0]);
      EXPECT_EQ(summary.second, logits[1]);
      for (const float bad : {NAN, INFINITY}) {
        logits[size / 2] = bad;
        EXPECT_TRUE(std::isnan(summarize_logits(*kernels, logits).log_sum_exp));
      }
    }
  }
}

constexpr int64_t kGb = 1'000'000'000;

TEST(MemoryBudget, LayersThatExceedTheCardsStayInRam) {
  const auto plan = [](uint64_t ram, const std::vector<int64_t>& cards) {
    return plan_budget({9 * kGb, 39}, {ram, cards}, {});
  };
  EXPECT_EQ(plan(16 * kGb, {}).value().gpu_layers, 0);
  EXPECT_EQ(plan(16 * kGb, {}).value().cache_bytes, 13 * kGb / 4);
  EXPECT_EQ(plan(21 * kGb / 2, {}).value().cache_bytes, kGb);
  EXPECT_FALSE(plan(8 * kGb, {}));
  EXPECT_EQ(plan(8 * kGb, {6 * kGb}).value().gpu_layers, 19);
  EXPECT_FALSE(plan(4 * kGb, {6 * kGb}));
  EXPECT_EQ(plan(4 * kGb, {8 * kGb, 8 * kGb}).value().gpu_layers, 40);
  EXPECT_EQ(plan(4 * kGb, {8 * kGb, 8 * kGb}).value().cache_bytes, 5 * kGb);
}

TEST(MemoryBudget, ExpertsLeaveTheCardsFirst) {
  WeightSizes weights{14 * kGb, 24};
  for (int64_t layer = 0; layer < 24; ++layer) weights.expert_bytes[layer] = kGb / 2;
  const auto plan = [&](uint64_t ram, int64_t card) {
    return plan_budget(weights, {ram, {card}}, {}).value();
  };
  EXPECT_TRUE(plan(32 * kGb, 16 * kGb).experts_in_ram.empty());
  const MemoryBudget some = plan(32 * kGb, 13 * kGb);
  EXPECT_EQ(some.gpu_layers, 25);
  EXPECT_EQ(some.cache_bytes, 3 * kGb);
  EXPECT_EQ(some.experts_in_ram, (std::vector<int64_t>{0, 2, 4, 7, 9, 12, 14, 16, 19, 21}));
  EXPECT_EQ(plan(4 * kGb, 13 * kGb).cache_bytes, kGb);  // RAM has no room for more experts.
  const MemoryBudget all = plan(32 * kGb, 5 * kGb / 2);
  EXPECT_EQ(all.experts_in_ram.size(), 24U);
  EXPECT_EQ(all.gpu_layers, 12);
}

TEST(MemoryBudget, AnIntegratedGpusMemoryCountsOnce) {
  const auto plan = [](int64_t bytes) {
    return plan_budget({bytes, 39}, {32 * kGb, {30 * kGb}, true}, {});
  };
  EXPECT_EQ(plan(20 * kGb).value().gpu_layers, 40);
  EXPECT_EQ(plan(20 * kGb).value().cache_bytes, 23 * kGb / 4);
  EXPECT_EQ(plan(20 * kGb).value().max_cache_bytes, 23 * kGb / 2);
  EXPECT_FALSE(plan(40 * kGb));
}

// A layer of either has 4 KiB or 8 KiB per token.
constexpr CacheCosts kQwen3Costs{.token_bytes = int64_t{36} * 4096};
constexpr CacheCosts kGemma3Costs{
    .token_bytes = int64_t{10} * 8192, .window_token_bytes = int64_t{52} * 8192, .window = 1024};
constexpr ModelLimits kLongContext{.vocabulary = 1000, .max_positions = 131'072};

TEST(CachePlan, ALongTextKeepsOnlyItsWindow) {
  const CachePlan roomy(kGemma3Costs, {20 * kGb, 40 * kGb}, kLongContext);
  const int64_t of_llama_cpp =
      32'768 * kGemma3Costs.token_bytes + 1536 * kGemma3Costs.window_token_bytes;
  EXPECT_EQ(roomy.bytes_alone(32'768), of_llama_cpp);
  EXPECT_TRUE(kGemma3Costs.keeps_only_windows(roomy.shape_for({32'768, 1}, {}).value()));
  EXPECT_FALSE(kGemma3Costs.keeps_only_windows(roomy.shape_for({3000, 30}, {}).value()));

  const CachePlan least(kGemma3Costs, {kGb, kGb}, kLongContext);
  EXPECT_TRUE(least.shape_for({2100, 1}, {}));
  EXPECT_FALSE(least.shape_for({5000, 1}, {}));
  EXPECT_EQ(least.room_tokens(), 4096);
  EXPECT_EQ(roomy.room_tokens(), 0);
}

TEST(CachePlan, ContextsHoldTheirNeedWithinTheBoundsAndRarelyChange) {
  const CacheCosts hybrid{.token_bytes = 32'768, .slot_bytes = 50'000'000};
  for (const CacheCosts& costs : {kQwen3Costs, kGemma3Costs, hybrid}) {
    for (const bool takes_all : {false, true}) {
      const CachePlan plan(costs, {8 * kGb, 16 * kGb, 1 << 20, takes_all}, kLongContext);
      CacheShape now;
      int changes = 0;
      for (int64_t texts = 32, length = 10; length < 100'000; ++length) {
        while (texts > 1 && !plan.holds({texts * length, texts})) --texts;
        const CacheShape need{texts * length, texts}, next = plan.shape_for(need, now).value();
        ASSERT_TRUE(next.tokens >= need.tokens && next.slots >= texts) << length;
        ASSERT_LE(costs.bytes(next), plan.holds(need) ? 8 * kGb : 16 * kGb) << length;
        if (texts > 1 && next != now) ++changes;
        now = next;
      }
      EXPECT_LE(changes, 10 + 8);  // The tokens double up to 2^20, and the slots fall from 48 to 4.
    }
  }
}

TEST(CachePlan, TheCacheStartsSmallAndExceedsTheMaskOnlyIfAllowed) {
  const CachePlan masked(kQwen3Costs, {70 * kGb, 70 * kGb}, kLongContext);
  EXPECT_EQ(masked.shape_for({160, 16}, {}).value().tokens, 1024);
  EXPECT_EQ(masked.max_tokens(), kMaxMaskedTokens);
  EXPECT_GT(CachePlan(kQwen3Costs, {70 * kGb, 70 * kGb, 1 << 20}, kLongContext).max_tokens(),
            450'000);
}

TEST(CachePlan, TheScoresOfAllHeadsCountWithoutTheFlashKernel) {
  constexpr CacheCosts kCosts{.token_bytes = 1000, .scored_heads = 32};
  const CachePlan plan(kCosts, {kGb, 2 * kGb}, kLongContext);
  const auto with_scores = [](int64_t tokens) { return tokens * (1000 + 32 * kBatchTokens * 4); };
  EXPECT_EQ(plan.bytes_alone(2048), 2048 * 1000);
  EXPECT_GT(with_scores(plan.max_tokens()), kGb);
  EXPECT_LT(with_scores(plan.max_tokens()), kGb + kScratchBytes);
  EXPECT_GT(with_scores(plan.room_tokens()), 2 * kGb);
  EXPECT_LT(with_scores(plan.room_tokens()), 2 * kGb + kScratchBytes);
  EXPECT_FALSE(plan.shape_for({kMaxMaskedTokens, 1}, {}));
}

// The guard outlives its engine for a moment.
bool becomes_empty(const Path& folder) {
  for (int tries = 0; tries < 3000 && !std::filesystem::is_empty(folder); ++tries) ::usleep(10'000);
  return std::filesystem::is_empty(folder);
}

TEST(TemporaryFolder, ItIsWritableBoundedAndDeleted) {
  const Path base = Path(testing::TempDir()) / ("temporary-" + std::to_string(::getpid()));
  std::filesystem::create_directory(base);
  const auto write_as_a_compiler = [&](size_t bytes, bool is_unlinked) {
    ::setenv("TMPDIR", base.c_str(), 1);
    const Path folder = make_temporary_folder(100'000), inner = folder / "comgr";
    bool works = confine({}, folder) && std::getenv("TMPDIR") == folder.string() &&
                 ::mkdir(inner.c_str(), 0700) == 0;
    const int file = ::creat((inner / "a").c_str(), 0600);
    works = works && ::rename((inner / "a").c_str(), (inner / "b").c_str()) == 0;
    if (is_unlinked) works = works && ::unlink((inner / "b").c_str()) == 0;
    works = works && ::write(file, std::string(bytes, 'x').data(), bytes) > 0;
    if (available_confinement().size() == 2)
      works = works && ::creat((base / "c").c_str(), 0600) < 0;
    if (works && bytes > 100'000) ::sleep(60);
    ::_exit(works ? 0 : 1);
  };
  EXPECT_EXIT(write_as_a_compiler(1000, false), testing::ExitedWithCode(0), "");
  EXPECT_TRUE(becomes_empty(base));
  for (const bool is_unlinked : {false, true}) {
    EXPECT_EXIT(write_as_a_compiler(200'000, is_unlinked), testing::KilledBySignal(SIGKILL),
                "temporary files exceed");
    EXPECT_TRUE(becomes_empty(base));
  }
  std::filesystem::remove_all(base);
}

TEST(Confinement, OnlyTheModelCanBeRead) {
  if (available_confinement().size() < 2) GTEST_SKIP() << "the kernel lacks Landlock or seccomp";
  const Path folder = Path(testing::TempDir()) / ("confinement-" + std::to_string(::getpid()));
  const Path model = folder / "model", other = folder / "other";
  std::filesystem::create_directory(folder);
  ASSERT_TRUE(write_file_atomically(model, "m") && write_file_atomically(other, "o"));
  const auto print_what_works = [&] {
    const auto print = [](const char* name, int result) {
      std::fputs(result < 0 ? "" : name, stderr);
    };
    print("confine ", confine({model}) ? 0 : -1);
    print("read ", ::open(model.c_str(), O_RDONLY));
    print("other ", ::open(other.c_str(), O_RDONLY));
    print("write ", ::open(model.c_str(), O_WRONLY));
    print("create ", ::creat((folder / "new").c_str(), 0600));
    print("chmod ", ::chmod(model.c_str(), 0400));
    print("remove ", ::unlink(model.c_str()));
    print("socket ", ::socket(AF_INET, SOCK_DGRAM, 0));
    print("signal ", ::kill(::getppid(), 0));
    ::execl("/bin/false", "false", nullptr);
    ::_exit(0);
  };
  EXPECT_EXIT(print_what_works(), testing::ExitedWithCode(0),
              testing::Eq(std::string("confine read ")));
  std::filesystem::remove_all(folder);
}

}  // namespace
}  // namespace muster::engine::llama
