// What a GPU is given to compute comes to what the CPU's own kernels do, with real weights of
// either family; and a device that cannot do it is not moved to.
#include "engine/model/device_forward.h"

#include <ATen/Parallel.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <numeric>

#include "base/rng.h"
#include "engine/model/cpu_forward.h"
#include "engine/model/decoder.h"
#include "engine/model/device_for_test.h"

namespace muster::engine {
namespace {

using ::testing::HasSubstr;

const Path kModels = MUSTER_SOURCE_DIR "/build/models";

// Branches within branches, and several roots: each sequence goes on from somewhere in the last.
TokenTree random_tree() {
  Rng rng(1);
  TokenTree tree;
  std::vector<TokenId> tokens;
  for (int sequence = 0; sequence < 8; ++sequence) {
    tokens.resize(sequence == 6 ? 0 : rng.below(tokens.size() + 1));
    for (uint64_t more = 1 + rng.below(16); more > 0; --more) {
      tokens.push_back(static_cast<TokenId>(rng.below(5000)));
    }
    tree.add(tokens);
  }
  tree.finish();
  return tree;
}

// [rows, vocabulary]
at::Tensor log_probabilities(const Forward& forward, const TokenTree& tree) {
  std::vector<int64_t> rows(static_cast<size_t>(tree.rows()));
  std::iota(rows.rbegin(), rows.rend(), 0);
  size_t told = 0;
  const at::Tensor logits = forward.logits(forward.hidden_states(tree, [&] { ++told; }), rows);
  EXPECT_EQ(told, forward.weights().layers.size());
  EXPECT_TRUE(logits.is_cpu() && logits.is_contiguous());
  return logits.to(at::kDouble).log_softmax(1);
}

class OnADevice : public ::testing::TestWithParam<const char*> {
 protected:
  void SetUp() override { at::set_num_threads(1); }  // More wait for each other beside other tests.
  void TearDown() override {
    device.rounds = false;
    device.largest_bytes = SIZE_MAX;
  }
  static Decoder load() { return Decoder::load(kModels / GetParam()).value(); }

  DeviceForTest& device = DeviceForTest::get();
};

INSTANTIATE_TEST_SUITE_P(Models, OnADevice,
                         ::testing::Values("random-neox", "pythia-14m", "pythia-70m",
                                           "SmolLM2-135M-Instruct"));

TEST_P(OnADevice, EveryRowOfATreeComesToWhatItDoesOnTheCpu) {
  const DecoderSpec spec = read_decoder_spec(kModels / GetParam()).value();
  const Checkpoint checkpoint = Checkpoint::open(kModels / GetParam()).value();
  TensorsByName used;
  const DecoderWeights weights = read_weights(spec, checkpoint, used).value();
  const DecoderWeights there = weights.on(DeviceForTest::kDevice);
  EXPECT_EQ(there.head.is_same(there.embedding), spec.tied_head) << "one table takes its room once";
  const TokenTree tree = random_tree();
  const at::Tensor right = log_probabilities(CpuForward(spec, weights), tree);
  for (const int64_t queries_at_once : {tree.rows(), int64_t{23}}) {
    const DeviceForward forward(spec, there, queries_at_once * spec.heads * tree.rows());
    const at::Tensor off = log_probabilities(forward, tree).sub(right).abs();
    EXPECT_LT(off.mean().item<double>(), 1e-4) << queries_at_once;
    EXPECT_LT(off.max().item<double>(), 2e-3) << queries_at_once;
  }
}

TEST_P(OnADevice, OneThatComputesRightlyIsMovedTo) {
  Decoder decoder = load();
  const Digest digest = decoder.digest();
  const Status moved = decoder.move_to(DeviceForTest::kDevice);
  ASSERT_TRUE(moved) << moved.error().message;
  EXPECT_FALSE(decoder.is_on_cpu());
  EXPECT_EQ(decoder.hidden_states(random_tree(), [] {}).device(), DeviceForTest::kDevice);
  EXPECT_EQ(decoder.digest(), digest);
}

TEST_P(OnADevice, OneThatRoundsOrIsFullIsNot) {
  Decoder decoder = load();
  const auto refusal = [&] {
    const Status moved = decoder.move_to(DeviceForTest::kDevice);
    return moved ? "it was moved" : moved.error().message;
  };
  device.largest_bytes = 200 << 20;  // Every weight fits.
  EXPECT_THAT(refusal(), HasSubstr("out of memory"));
  device.largest_bytes = SIZE_MAX;
  device.rounds = true;
  EXPECT_THAT(refusal(), HasSubstr("off the CPU"));
  EXPECT_TRUE(decoder.is_on_cpu());
  EXPECT_TRUE(decoder.hidden_states(random_tree(), [] {}).is_cpu());
}

}  // namespace
}  // namespace muster::engine
