// The exact numeric class and the prefix cache, on synthetic models. Real families are compared
// with transformers in python/tests.
#include "engine/model/network.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <atomic>
#include <bit>
#include <cmath>
#include <cstdlib>
#include <new>
#include <set>
#include <tuple>

#include "engine/model/self_check.h"
#include "engine/model/synthetic_model.h"

namespace muster::engine {
namespace {

using Tokens = std::vector<TokenId>;
using Predictions = std::vector<std::vector<Prediction>>;

constexpr int64_t kLargeCache = int64_t{1} << 28;

std::vector<const Kernels*> exact_sets() {
  std::vector<const Kernels*> sets = instruction_sets();
  std::erase_if(sets, [](const Kernels* set) { return std::string_view(set->name) == "sse4"; });
  return sets;
}

auto bits_of(const Prediction& p) {
  return std::tuple(std::bit_cast<uint64_t>(p.log_sum_exp), std::bit_cast<uint32_t>(p.top),
                    std::bit_cast<uint32_t>(p.second), p.top_token);
}

struct Rig {
  explicit Rig(const SyntheticModel& model, int threads = 1,
               const Network::Options& options = {.cache_bytes = kLargeCache},
               const Kernels* kernels = exact_sets().front())
      : pool(threads), network(model.spec(), model.weights(), *kernels, pool, options) {}

  // The prediction after the last token.
  Prediction next(const Tokens& tokens) {
    const Sequence sequence{tokens, std::ssize(tokens) - 1};
    return network.predict({&sequence, 1})[0][0];
  }

  ThreadPool pool;
  Network network;
};

// Each continues a part of an earlier one, or starts anew. Some are equal or prefixes of others.
std::vector<Tokens> related_texts(const SyntheticModel& model, Rng& rng, size_t count) {
  std::vector<Tokens> texts;
  while (texts.size() < count) {
    Tokens text = texts.empty() ? Tokens() : texts[rng.below(texts.size())];
    if (rng.below(3) > 0) text.resize(rng.below(text.size() + 1));
    const uint64_t more = rng.below(4) == 0 ? rng.below(2) : rng.below(45);
    for (const TokenId token : model.random_tokens(rng, static_cast<int64_t>(more))) {
      text.push_back(token);
    }
    if (!text.empty() && text.size() <= 120) texts.push_back(std::move(text));
  }
  return texts;
}

// Each text alone, from its first token, without a cache.
Predictions predict_alone(const SyntheticModel& model, const std::vector<Tokens>& texts) {
  Predictions all;
  for (const Tokens& text : texts) {
    const Sequence sequence{.tokens = text, .targets = text};
    all.push_back(Rig(model).network.predict({&sequence, 1})[0]);
  }
  return all;
}

void check_random_calls(Network& network, Rng& rng, const std::vector<Tokens>& texts,
                        const Predictions& expected) {
  std::vector<size_t> picked(1 + rng.below(texts.size()));
  std::vector<Sequence> sequences;
  for (size_t& index : picked) {
    const std::span<const TokenId> text = texts[index = rng.below(texts.size())];
    const size_t first =
        text.size() - 1 - rng.below(std::min<size_t>(text.size(), 1 << rng.below(6)));
    sequences.push_back({text, static_cast<int64_t>(first),
                         rng.below(2) == 0 ? text.subspan(first) : text.first(0),
                         rng.below(4) == 0});
  }
  std::atomic<int64_t> logit_calls = 0;
  const auto check_logits = [&](size_t s, size_t output, const Prediction& prediction,
                                std::span<const float> logits) {
    const size_t position = sequences[s].first_output + output;
    EXPECT_EQ(logits[texts[picked[s]][position]], expected[picked[s]][position].target);
    EXPECT_EQ(std::max_element(logits.begin(), logits.end()) - logits.begin(),
              prediction.top_token);
    ++logit_calls;
  };
  const Predictions got = network.predict(sequences, {.logits = check_logits});
  for (size_t s = 0; s < sequences.size(); ++s) {
    ASSERT_EQ(got[s].size(), sequences[s].tokens.size() - sequences[s].first_output);
    if (sequences[s].wants_logits) logit_calls -= std::ssize(got[s]);
    for (size_t output = 0; output < got[s].size(); ++output) {
      const Prediction& alone = expected[picked[s]][sequences[s].first_output + output];
      ASSERT_TRUE(std::isfinite(alone.log_sum_exp));
      ASSERT_EQ(bits_of(got[s][output]), bits_of(alone));
      ASSERT_TRUE(sequences[s].targets.empty() || got[s][output].target == alone.target);
    }
  }
  EXPECT_EQ(logit_calls, 0);
}

// MUSTER_SEEDS sets the number of models.
TEST(Exactness, NoBitDependsOnBatchCacheThreadsOrInstructionSet) {
  const char* variable = std::getenv("MUSTER_SEEDS");
  const uint64_t seeds = variable == nullptr ? 48 : std::strtoull(variable, nullptr, 10);
  const std::vector<const Kernels*> sets = exact_sets();
  for (uint64_t seed = 0; seed < seeds && !HasFailure(); ++seed) {
    SCOPED_TRACE(seed);
    const SyntheticModel model(seed);
    Rng rng(seed);
    const std::vector<Tokens> texts = related_texts(model, rng, 8);
    const Predictions expected = predict_alone(model, texts);
    const auto cached_tokens = static_cast<int64_t>(rng.below(400));
    const Network::Options options{
        .cache_bytes = rng.below(3) == 0
                           ? kLargeCache
                           : PrefixCache::bytes_for(CacheLayout(model.spec()), cached_tokens),
        .block_rows = static_cast<int64_t>(rng.below(4) == 0 ? 0 : 1 + rng.below(70))};
    Rig rig(model, 1, options, sets[rng.below(sets.size())]);
    for (int call = 0; call < 5; ++call) {
      rig.pool.resize(static_cast<int>(1 + rng.below(8)));
      check_random_calls(rig.network, rng, texts, expected);
    }
  }
}

TEST(Exactness, GeneratingStepByStepEqualsOnePassAndComputesEachTokenOnce) {
  for (uint64_t seed = 0; seed < SyntheticModel::kStyles; ++seed) {
    const SyntheticModel model(seed);
    Rng rng(seed);
    Tokens text = model.random_tokens(rng, 20);
    Rig rig(model, 2);
    std::vector<Prediction> steps;
    while (text.size() < 50) text.push_back(steps.emplace_back(rig.next(text)).top_token);
    EXPECT_EQ(rig.network.computed_tokens(), 49);
    const std::vector<Prediction> whole = predict_alone(model, {text})[0];
    for (size_t i = 0; i < steps.size(); ++i) EXPECT_EQ(bits_of(steps[i]), bits_of(whole[19 + i]));
  }
}

TEST(Exactness, TheSelfCheckAdmitsExactlyTheSetsWithFusedMultiplyAdd) {
  for (const Kernels* kernels : instruction_sets()) {
    const SelfCheck check = run_self_check(kernels->name).value();
    EXPECT_EQ(check.instruction_set, kernels->name);
    EXPECT_TRUE(
        check.numeric_class.starts_with(check.instruction_set == "sse4" ? "approximate" : "exact"))
        << kernels->name << " is " << check.numeric_class;
  }
}

TEST(PrefixCache, ComputesEachPrefixOnceWithinAndAcrossCalls) {
  const SyntheticModel model(1);
  Rng rng(1);
  std::vector<Tokens> texts = related_texts(model, rng, 30);
  std::set<Tokens> prefixes;
  std::vector<Sequence> sequences;
  for (Tokens& text : texts) {
    text.insert(text.end(), {0, static_cast<TokenId>(sequences.size() % 16),
                             static_cast<TokenId>(sequences.size() / 16)});
    for (auto end = text.begin(); end != text.end(); ++end) prefixes.emplace(text.begin(), end + 1);
    sequences.push_back({text, std::ssize(text) - 1});
  }
  Rig rig(model, 3);
  for (size_t i = 0; i < sequences.size(); i += 10) {
    rig.network.predict(std::span(sequences).subspan(i, 10));
  }
  EXPECT_EQ(rig.network.computed_tokens(), std::ssize(prefixes));
}

TEST(PrefixCache, EvictsTheEndsOfTheLeastRecentlyUsedTexts) {
  const SyntheticModel model(1);
  const Tokens first(40, 1), second(40, 2), third(40, 3);
  Rig rig(model, 1, {.cache_bytes = PrefixCache::bytes_for(CacheLayout(model.spec()), 100)});
  const auto cost_of = [&](const Tokens& text) {
    const int64_t before = rig.network.computed_tokens();
    rig.next(text);
    return rig.network.computed_tokens() - before;
  };
  EXPECT_EQ(cost_of(first), 40);
  EXPECT_EQ(cost_of(second), 40);
  EXPECT_EQ(cost_of(first), 1);
  EXPECT_EQ(cost_of(third), 40);
  EXPECT_EQ(cost_of(first), 1);
  EXPECT_EQ(cost_of(second), 20);
}

TEST(PrefixCache, ARecurrentModelResumesWhereTwoTextsHaveParted) {
  const SyntheticModel model(3);
  Rig rig(model);
  for (const TokenId ending : {1, 2, 3}) {
    Tokens text(50, 7);
    text.insert(text.end(), 5, ending);
    rig.next(text);
  }
  EXPECT_EQ(rig.network.computed_tokens(), 55 + 55 + 5);
}

TEST(PrefixCache, SnapshotsAlongOneGrowingTextStayWithinTheLimit) {
  const SyntheticModel model(3);
  const CacheLayout layout(model.spec());
  const int64_t bytes = PrefixCache::bytes_for(layout, 100);
  Rig rig(model, 1, {.cache_bytes = bytes});
  const Tokens target = {0};
  int64_t most = 0;
  for (size_t length = 1; length < 90; ++length) {
    Tokens text(length, 7);
    text.push_back(1);
    const Sequence sequence{text, std::ssize(text) - 1, target};
    rig.network.predict({&sequence, 1});
    most = std::max(most, rig.network.cache().snapshots());
  }
  EXPECT_GT(most, 1);
  EXPECT_LE(most * layout.state_size() * 4, bytes / 2);
}

TEST(PrefixCache, ANewTextDoesNotEvictAnotherOfTheSameCall) {
  const SyntheticModel model(1);
  const Tokens fresh(40, 1), running(40, 2), finished(40, 3);
  Rig rig(model, 1, {.cache_bytes = PrefixCache::bytes_for(CacheLayout(model.spec()), 80)});
  rig.next(running);
  rig.next(finished);
  rig.network.predict(std::vector<Sequence>{{fresh, 39}, {running, 39}});
  EXPECT_EQ(rig.network.computed_tokens(), 3 * 40 + 1);
}

// Adds a token to each text, as a step of generation does, and returns the nodes of each.
std::vector<std::vector<NodeId>> grow_texts(PrefixCache& cache, std::vector<Tokens>& texts) {
  int64_t tokens = 0;
  for (const Tokens& text : texts) tokens += std::ssize(text) + 1;
  cache.grow(std::ssize(texts), tokens);
  for (const Tokens& text : texts) cache.refresh(text, false);
  cache.begin_batch();
  std::vector<std::vector<NodeId>> paths;
  for (Tokens& text : texts) {
    text.push_back(0);
    const int64_t cached =
        cache.add({.tokens = text, .may_grow = true}, false, paths.emplace_back());
    EXPECT_EQ(cached, text.size() == 2 ? 0 : std::ssize(text) - 1);
  }
  return paths;
}

TEST(PrefixCache, TextsThatGrowTogetherKeepTheirOwnChunksInAFullCache) {
  const CacheLayout layout(SyntheticModel(1).spec());
  const int64_t bytes = PrefixCache::bytes_for(layout, 2000);
  PrefixCache cache(layout, bytes, bytes);
  Rng rng(1);
  std::vector<Tokens> texts = {{0}, {1}, {2}, {3}};
  for (TokenId next = 4; next < 80;) {
    const auto paths = grow_texts(cache, texts);
    for (size_t text = 0; text < texts.size(); ++text) {
      const std::vector<NodeId>& path = paths[text];
      if (path.size() < 100 || (path.size() < 200 && rng.below(40) > 0)) continue;
      int64_t jumps = 0;
      for (size_t i = 1; i < path.size(); ++i) jumps += path[i] == path[i - 1] + 1 ? 0 : 1;
      ASSERT_LE(jumps, std::ssize(path) / CacheLayout::kChunkTokens) << next;
      texts[text] = {next++};
    }
  }
}

TEST(PrefixCache, GrowingTextsShareChunksRatherThanExceedTheBound) {
  const CacheLayout layout(SyntheticModel(1).spec());
  constexpr int64_t kTokens = 10 * CacheLayout::kChunkTokens;
  const int64_t bytes = PrefixCache::bytes_for(layout, kTokens);
  PrefixCache cache(layout, bytes, bytes);
  std::vector<Tokens> texts = {{0}, {1}, {2}, {3}};
  while (std::ssize(texts[0]) < kTokens / 4 - 1) grow_texts(cache, texts);
  std::set<NodeId> nodes;
  for (const auto& path : grow_texts(cache, texts)) nodes.insert(path.begin(), path.end());
  EXPECT_EQ(std::ssize(nodes), kTokens);
  EXPECT_EQ(*nodes.rbegin(), kTokens - 1);
}

// The head of a large model takes longer than a worker waits for a sign of life.
TEST(Network, ReportsProgressForEveryBlockOfTheHead) {
  const SyntheticModel model(2);
  const Tokens text = {1};
  const auto reports = [&](int64_t vocabulary) {
    DecoderWeights weights = model.weights();
    weights.head.rows = vocabulary;
    ThreadPool pool;
    int64_t count = 0;
    Network(model.spec(), weights, *exact_sets().front(), pool, {})
        .predict(std::vector<Sequence>{{text}}, {.progress = [&] { ++count; }});
    return count;
  };
  EXPECT_EQ(reports(30 * kOutputBlock) - reports(kOutputBlock), 29);
}

TEST(Network, AFailedCallLeavesNoHalfComputedTokens) {
  const SyntheticModel model(1);
  Rng rng(1);
  const Tokens text = model.random_tokens(rng, 100);
  const Sequence sequence{text, 99};
  Rig rig(model, 4, {.cache_bytes = kLargeCache, .block_rows = 8});
  EXPECT_THROW(rig.network.predict({&sequence, 1}, {.progress = [] { throw std::bad_alloc(); }}),
               std::bad_alloc);
  EXPECT_EQ(bits_of(rig.next(text)), bits_of(Rig(model).next(text)));
}

TEST(Network, ANonFiniteWeightNeverGivesAFinitePrediction) {
  for (uint64_t seed = 0; seed < SyntheticModel::kStyles; ++seed) {
    for (const float bad : {NAN, INFINITY}) {
      const SyntheticModel model(seed);
      DecoderWeights weights = model.weights();
      weights.layers[0].mixer_norm.weight[2] = bad;
      const Tokens text = {1, 2, 3};
      const Sequence sequence{text, 2};
      for (const Kernels* kernels : instruction_sets()) {
        ThreadPool pool;
        Network network(model.spec(), weights, *kernels, pool, {});
        EXPECT_TRUE(std::isnan(network.predict({&sequence, 1})[0][0].log_sum_exp)) << seed;
      }
    }
  }
}

TEST(ThreadPool, RunsEachTaskOfNestedLoopsOnceAndInDependencyOrder) {
  ThreadPool pool(5);
  std::vector<std::atomic<int64_t>> sums(40);
  std::atomic<int64_t> finished = 0;
  pool.for_each(40, [&](int64_t outer) {
    pool.for_each(100, [&](int64_t inner) { sums[outer] += inner + 1; });
    pool.wait_until([&] { return finished == outer; });
    ++finished;
    pool.notify();
  });
  for (const auto& sum : sums) EXPECT_EQ(sum, 5050);
  EXPECT_EQ(finished, 40);
}

}  // namespace
}  // namespace muster::engine
