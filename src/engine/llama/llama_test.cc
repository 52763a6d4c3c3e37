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
#include <vector>

#include "engine/llama/confinement.h"
#include "engine/llama/logits.h"
#include "engine/llama/memory_budget.h"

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

TEST(MemoryBudget, LayersThatExceedTheCardsStayInRam) {
  constexpr int64_t kGb = 1'000'000'000;
  const auto plan = [](int64_t ram, const std::vector<int64_t>& cards) {
    return plan_budget(9 * kGb, 39, ram, cards, 0);
  };
  EXPECT_EQ(plan(16 * kGb, {}).value().gpu_layers, 0);
  EXPECT_EQ(plan(16 * kGb, {}).value().cache_bytes, kGb);
  EXPECT_FALSE(plan(8 * kGb, {}));
  EXPECT_EQ(plan(8 * kGb, {6 * kGb}).value().gpu_layers, 19);
  EXPECT_FALSE(plan(4 * kGb, {6 * kGb}));
  EXPECT_EQ(plan(4 * kGb, {8 * kGb, 8 * kGb}).value().gpu_layers, 40);
  EXPECT_EQ(plan(4 * kGb, {8 * kGb, 8 * kGb}).value().cache_bytes, 5 * kGb);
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
