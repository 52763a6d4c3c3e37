// Each kernel of each instruction set against a slow twin.
#include "engine/kernels/kernels.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <bit>
#include <cmath>
#include <cstring>
#include <functional>
#include <numbers>

#include "base/rng.h"
#include "engine/math/portable_math.h"
#include "engine/weights/matrix.h"

namespace muster::engine {
namespace {

class KernelTest : public testing::Test {
 protected:
  // Calls `check` for each instruction set, with the same random numbers.
  void for_each_set(const std::function<void(const Kernels&)>& check) {
    for (const Kernels* kernels : instruction_sets()) {
      SCOPED_TRACE(kernels->name);
      rng_ = Rng(1);
      has_fma_ = std::string_view(kernels->name) != "sse4";
      check(*kernels);
    }
  }

  float random(float spread = 1) {
    return spread * (static_cast<float>(rng_.next() >> 40) * 0x1p-23F - 1);
  }

  template <typename Number>
  Number* random_lines(LaneBuffer<Number>& buffer, int64_t lines, float spread = 1) {
    Number* data = buffer.reserve(lines);
    std::generate_n(data, lines * kLanes, [&] { return random(spread); });
    return data;
  }

  template <typename Number>
  [[nodiscard]] Number multiply_add(Number a, Number b, Number c) const {
    return has_fma_ ? std::fma(a, b, c) : a * b + c;
  }

  // `count` vectors of `size` numbers, in reverse order in memory.
  template <typename Number>
  CachedVectors cached(LaneBuffer<Number>& buffer, int64_t count, int64_t size) {
    const Number* data = random_lines(buffer, divide_up(count * size + 1, kLanes));
    tokens_.clear();
    for (int64_t j = count - 1; j >= 0; --j) {
      tokens_.push_back(reinterpret_cast<const char*>(data + j * size));
    }
    return {tokens_.data(), count, sizeof(Number), size};
  }

  template <typename Number>
  static Number element(const CachedVectors& vectors, int64_t j, int64_t i) {
    return reinterpret_cast<const Number*>(vectors.tokens[j] + vectors.offset)[i];
  }

  template <typename Number>
  void check_scores(void (*score)(const Number*, int64_t, const CachedVectors&, Number*)) {
    for (int64_t lanes = 1; lanes <= kLanes; ++lanes) {
      LaneBuffer<Number> query_buffer, key_buffer, score_buffer;
      const CachedVectors keys = cached(key_buffer, 2 * lanes - 1, 3 + lanes);
      const Number* queries = random_lines(query_buffer, keys.size);
      Number* scores = score_buffer.reserve(keys.count);
      score(queries, lanes, keys, scores);
      for (int64_t n = 0; n < keys.count * lanes; ++n) {
        const int64_t j = n / lanes, lane = n % lanes;
        Number sum = 0;
        for (int64_t i = 0; i < keys.size; ++i) {
          sum = multiply_add(element<Number>(keys, j, i), queries[i * kLanes + lane], sum);
        }
        ASSERT_EQ(scores[j * kLanes + lane], sum);
      }
    }
  }

  template <typename Number>
  void check_softmax(void (*soften)(const Number*, int64_t, int64_t, Number, float*, float*),
                     Number common) {
    for (const int64_t count : {1, 2, 7, 40}) {
      LaneBuffer<Number> score_buffer;
      LaneBuffer<float> weight_buffer, sum_buffer;
      Number* scores = random_lines(score_buffer, count, 8);
      for (int64_t i = 0; i < count * kLanes; ++i) scores[i] += common;
      if (count > 1) scores[0] = -INFINITY;
      float *weights = weight_buffer.reserve(count), *sums = sum_buffer.reserve(1);
      soften(scores, kLanes, count, 0.5, weights, sums);
      for (int64_t lane = 0; lane < kLanes; ++lane) {
        double top = -INFINITY;
        float sum = 0;
        for (int64_t j = 0; j < count; ++j) top = std::max<double>(top, scores[j * kLanes + lane]);
        for (int64_t i = lane; i < count * kLanes; i += kLanes) {
          const double expected = std::exp((scores[i] - top) / 2);
          ASSERT_NEAR(weights[i], expected, 1e-6 * expected);
          sum += weights[i];
        }
        ASSERT_EQ(sums[lane], sum);
      }
    }
  }

  // On inputs from -100 to 100, most of them small, and on NaN.
  void check_activation(const std::function<void(float*, int64_t)>& kernel,
                        const std::function<double(double)>& twin, double error) {
    constexpr int64_t kLines = 200;
    LaneBuffer<float> buffer;
    float* x = random_lines(buffer, kLines);
    for (int64_t i = 0; i < kLines * kLanes; ++i) x[i] = 100 * x[i] * x[i] * x[i];
    x[0] = NAN;
    const std::vector<float> in(x, x + kLines * kLanes);
    kernel(x, kLines);
    EXPECT_TRUE(std::isnan(x[0]));
    for (size_t i = 1; i < in.size(); ++i) {
      ASSERT_NEAR(x[i], twin(in[i]), error * std::max(1.0F, std::fabs(in[i]))) << in[i];
    }
  }

  // The weights end with their allocation, so a sanitizer finds a read beyond them.
  void check_stream(const Kernels& kernels, Dtype dtype, int64_t rows, int64_t depth) {
    const int64_t outputs = 1 + (7 * rows + depth) % 37, shift = (rows + depth) % 32;
    const bool accumulate = outputs % 2 == 0;
    Matrix weights{nullptr, dtype, outputs, depth, depth};
    const int64_t bytes = weights.element_bytes();
    std::vector<uint16_t> halves((shift + outputs * depth) * bytes / 2);
    for (uint16_t& half : halves) half = static_cast<uint16_t>((rng_.next() & 0x87FF) | 0x3800);
    weights.data = reinterpret_cast<const char*>(halves.data()) + shift * bytes;
    std::vector<const char*> addresses(outputs);
    for (int64_t o = 0; o < outputs; ++o) addresses[o] = weights.address(o, 0);
    Panels in;
    in.resize(rows, depth);
    std::generate_n(in.panel(0), in.stride(), [&] { return random(); });
    const int64_t last = in.panels() - 1, used = rows - last * kLanes;
    const int64_t step = used > kFewRows ? kLanes : used;
    LaneBuffer<float> out_buffer;
    float* const out = out_buffer.reserve(outputs);
    std::fill_n(out, outputs * step, 0.5F);
    kernels.stream({{addresses.data(), outputs, 0, depth},
                    0,
                    dtype,
                    in.panel(0),
                    used,
                    in.step(),
                    out,
                    step,
                    1,
                    accumulate});
    for (int64_t n = 0; n < outputs * used; ++n) {
      float sum = accumulate ? 0.5F : 0;
      for (int64_t k = 0; k < depth; ++k) {
        sum = multiply_add(weights.at(n / used, k), in.row(n % used)[k * in.step()], sum);
      }
      ASSERT_EQ(out[n / used * step + n % used], sum) << rows << " rows, depth " << depth;
    }
  }

 private:
  Rng rng_{1};
  bool has_fma_ = true;
  std::vector<const char*> tokens_;
};

TEST_F(KernelTest, WidensEveryValueOfBoth16BitTypesAtAnyAlignment) {
  constexpr int64_t kCount = 65536 + 3;
  for_each_set([&](const Kernels& kernels) {
    for (const int shift : {0, 1}) {
      std::vector<char> bytes(2 * kCount + 1);
      for (int64_t i = 0; i < kCount; ++i) std::memcpy(&bytes[shift + 2 * i], &i, 2);
      std::vector<float> half(kCount), brain(kCount);
      kernels.widen(&bytes[shift], Dtype::kFloat16, kCount, half.data());
      kernels.widen(&bytes[shift], Dtype::kBFloat16, kCount, brain.data());
      for (uint32_t i = 0; i < kCount; ++i) {
        ASSERT_EQ(std::bit_cast<uint32_t>(brain[i]), i << 16);
        const auto exponent = static_cast<int>(i >> 10 & 31), mantissa = static_cast<int>(i & 1023);
        const double magnitude = exponent == 31  ? (mantissa == 0 ? INFINITY : NAN)
                                 : exponent == 0 ? std::ldexp(mantissa, -24)
                                                 : std::ldexp(1024 + mantissa, exponent - 25);
        ASSERT_TRUE(std::isnan(magnitude) ? std::isnan(half[i])
                                          : half[i] == ((i & 0x8000) != 0 ? -magnitude : magnitude))
            << i;
      }
    }
  });
}

TEST_F(KernelTest, AProductIsOneChainPerResult) {
  for_each_set([&](const Kernels& kernels) {
    for (int64_t rows = kFewRows + 1; rows < 130; rows += 7) {
      const int64_t outputs = 1 + rows % 23, depth = 1 + rows % 11;
      const bool accumulate = rows % 2 == 0;
      LaneBuffer<float> buffer;
      const float* weights = random_lines(buffer, outputs * kWeightStride / kLanes);
      Panels in, out, before;
      in.resize(rows, depth);
      out.resize(rows, outputs);
      before.resize(rows, outputs);
      std::generate_n(in.panel(0), in.panels() * in.stride(), [&] { return random(); });
      std::generate_n(out.panel(0), out.panels() * out.stride(), [&] { return random(); });
      std::copy_n(out.panel(0), out.panels() * out.stride(), before.panel(0));
      kernels.multiply({weights, in.panel(0), out.panel(0), in.stride(), out.stride(), rows,
                        outputs, depth, accumulate});
      for (int64_t n = 0; n < rows * outputs; ++n) {
        const int64_t row = n / outputs, o = n % outputs;
        float sum = accumulate ? before.row(row)[o * kLanes] : 0;
        for (int64_t k = 0; k < depth; ++k) {
          sum = multiply_add(weights[o * kWeightStride + k], in.row(row)[k * kLanes], sum);
        }
        ASSERT_EQ(out.row(row)[o * kLanes], sum) << rows << " rows";
      }
    }
  });
}

TEST_F(KernelTest, AStreamedProductIsTheSameChain) {
  for_each_set([&](const Kernels& kernels) {
    for (const Dtype dtype : {Dtype::kFloat32, Dtype::kFloat16, Dtype::kBFloat16}) {
      for (int64_t rows = 1; rows < kLanes + 6; ++rows) {
        for (const int64_t depth : {5, 32, 107, 256}) check_stream(kernels, dtype, rows, depth);
      }
      for (const int64_t rows : {1, 2, 7}) check_stream(kernels, dtype, rows, 1024);
    }
  });
}

TEST_F(KernelTest, AttentionOfFewQueriesHasTheBitsOfAttentionInLanes) {
  for_each_set([&](const Kernels& kernels) {
    for (int64_t rows = 1; rows <= kFewRows; ++rows) {
      LaneBuffer<float> value_buffer, lane_buffer, row_buffer, out_buffer;
      const CachedVectors values = cached(value_buffer, 11 * rows - 10, 160 - 15 * rows);
      const int64_t lines = divide_up(values.count, kLanes), stride = lines * kLanes;
      float* in_lanes = random_lines(lane_buffer, values.count, 8);
      float* in_rows = row_buffer.reserve(rows * lines);
      for (int64_t row = 0; row < rows; ++row) {
        for (int64_t j = 0; j < stride; ++j) {
          in_rows[row * stride + j] = j < values.count ? in_lanes[j * kLanes + row] : -INFINITY;
        }
        kernels.soften_row(in_rows + row * stride, lines, 0.3F);
      }
      std::vector<float> out(rows * values.size, 1), sums(rows, 1);
      kernels.mix_rows({in_rows, rows, stride, values, out.data(), sums.data()});
      float *expected_sums = out_buffer.reserve(values.size + 1),
            *expected = expected_sums + kLanes;
      kernels.soften(in_lanes, rows, values.count, 0.3F, in_lanes, expected_sums);
      kernels.mix(in_lanes, rows, values, expected);
      EXPECT_EQ(sums, std::vector(expected_sums, expected_sums + rows));
      for (int64_t n = 0; n < rows * values.size; ++n) {
        ASSERT_EQ(out[n], expected[n % values.size * kLanes + n / values.size]);
      }
    }
  });
}

TEST_F(KernelTest, ABiasIsAddedToEveryLaneOfItsLine) {
  for_each_set([&](const Kernels& kernels) {
    LaneBuffer<float> buffer;
    float* x = random_lines(buffer, 4);
    const std::vector<float> in(x, x + 4 * kLanes), biases = {random(), random(), random(), 0};
    kernels.add_biases(biases.data(), 3, x);
    for (int64_t i = 0; i < 4 * kLanes; ++i) ASSERT_EQ(x[i], in[i] + biases[i / kLanes]);
  });
}

TEST_F(KernelTest, SubtractsAnyCountAtAnyAlignment) {
  for_each_set([&](const Kernels& kernels) {
    for (int64_t count = 0; count < 40; ++count) {
      LaneBuffer<float> buffer, other_buffer;
      float* x = random_lines(buffer, 3) + 1;
      const float* other = random_lines(other_buffer, 3) + 2;
      const std::vector<float> in(x, x + 41);
      kernels.subtract(other, count, x);
      for (int64_t i = 0; i < 41; ++i) ASSERT_EQ(x[i], i < count ? in[i] - other[i] : in[i]);
    }
  });
}

TEST_F(KernelTest, NormalizesEachLaneByItself) {
  constexpr int64_t kSize = 37;
  constexpr double kEpsilon = 0.01;
  for_each_set([&](const Kernels& kernels) {
    for (const bool is_layer_norm : {false, true}) {
      LaneBuffer<float> buffer, weight_buffer, bias_buffer;
      float* x = random_lines(buffer, kSize, 3);
      const float *weights = random_lines(weight_buffer, 3), *biases = random_lines(bias_buffer, 3);
      const std::vector<float> in(x, x + kSize * kLanes);
      kernels.normalize({weights, is_layer_norm ? biases : nullptr, kSize, kEpsilon, is_layer_norm},
                        x, x);
      for (int64_t lane = 0; lane < kLanes; ++lane) {
        const auto input = [&](int64_t i) -> double { return in[i * kLanes + lane]; };
        double mean = 0, variance = 0;
        for (int64_t i = 0; is_layer_norm && i < kSize; ++i) mean += input(i) / kSize;
        for (int64_t i = 0; i < kSize; ++i) variance += std::pow(input(i) - mean, 2) / kSize;
        for (int64_t i = 0; i < kSize; ++i) {
          const double scaled = (input(i) - mean) / std::sqrt(variance + kEpsilon) * weights[i];
          ASSERT_NEAR(x[i * kLanes + lane], scaled + (is_layer_norm ? biases[i] : 0), 1e-6);
        }
      }
    }
  });
}

TEST_F(KernelTest, AttentionScoresAreOneChainPerKey) {
  for_each_set([&](const Kernels& kernels) {
    check_scores(kernels.score);
    check_scores(kernels.score64);
  });
}

TEST_F(KernelTest, SoftmaxWeightsAreRelativeToTheLargestScore) {
  for_each_set([&](const Kernels& kernels) {
    check_softmax(kernels.soften, 0.0F);
    check_softmax(kernels.soften64, 1e9);
  });
}

TEST_F(KernelTest, ValuesAreMixedInOrderOfPosition) {
  for_each_set([&](const Kernels& kernels) {
    for (int64_t lanes = 1; lanes <= kLanes; ++lanes) {
      LaneBuffer<float> weight_buffer, value_buffer, out_buffer;
      const CachedVectors values = cached(value_buffer, 9 * lanes - 8, lanes + 2);
      const float* weights = random_lines(weight_buffer, values.count);
      float* out = random_lines(out_buffer, values.size);
      kernels.mix(weights, lanes, values, out);
      for (int64_t n = 0; n < values.size * lanes; ++n) {
        const int64_t i = n / lanes, lane = n % lanes;
        float sum = 0;
        for (int64_t j = 0; j < values.count; ++j) {
          sum = multiply_add(element<float>(values, j, i), weights[j * kLanes + lane], sum);
        }
        ASSERT_EQ(out[i * kLanes + lane], sum);
      }
    }
  });
}

TEST_F(KernelTest, ActivationsFollowTheirDefinitions) {
  const auto sigmoid = [](double x) { return 1 / (1 + std::exp(-x)); };
  const auto silu = [&](double x) { return x * sigmoid(x); };
  const auto gelu = [](double x) { return x * (1 + std::erf(x / std::numbers::sqrt2)) / 2; };
  const auto gelu_tanh = [](double x) {
    return x * (1 + std::tanh(std::sqrt(2 / std::numbers::pi) * (x + 0.044715 * x * x * x))) / 2;
  };
  for_each_set([&](const Kernels& kernels) {
    check_activation(kernels.sigmoid, sigmoid, 2e-7);
    check_activation(kernels.silu, silu, 2e-7);
    check_activation(kernels.gelu, gelu, 3e-7);
    check_activation(kernels.gelu_tanh, gelu_tanh, 2e-7);
    check_activation([&](float* x, int64_t lines) { kernels.soft_cap(x, lines, 0.5F, 30); },
                     [](double x) { return 30 * std::tanh(x * 0.5 / 30); }, 3e-6);
  });
}

TEST_F(KernelTest, LogitsAreSummarizedAcrossBlocks) {
  constexpr int64_t kCount = 50, kCut = 21;
  for_each_set([&](const Kernels& kernels) {
    LaneBuffer<float> buffer;
    float* logits = random_lines(buffer, kCount, 10);
    logits[3 * kLanes] = logits[30 * kLanes] = 11;  // A tie in lane 0.
    logits[5 * kLanes + 14] = NAN;
    logits[40 * kLanes + 15] = INFINITY;
    LogitSummary summary{};
    kernels.summarize(logits, kCut, 100, true, summary);
    kernels.summarize(logits + kCut * kLanes, kCount - kCut, 100 + kCut, false, summary);
    EXPECT_TRUE(std::isnan(summary.sum[14]) && std::isnan(summary.sum[15]));
    for (int64_t lane = 0; lane < 14; ++lane) {
      std::vector<float> own;
      for (int64_t j = 0; j < kCount; ++j) own.push_back(logits[j * kLanes + lane]);
      EXPECT_EQ(summary.top_index[lane],
                100 + (std::max_element(own.begin(), own.end()) - own.begin()));
      std::sort(own.rbegin(), own.rend());
      EXPECT_EQ(summary.top[lane], own[0]);
      EXPECT_EQ(summary.second[lane], own[1]);
      double sum = 0;
      for (const float logit : own) sum += std::exp(double{logit} - own[0]);
      EXPECT_NEAR(summary.sum[lane], sum, 1e-6 * sum);
    }
  });
}

TEST_F(KernelTest, TheDeltaRuleCorrectsWhatTheKeyRecalls) {
  constexpr int64_t kKeys = 7;
  for_each_set([&](const Kernels& kernels) {
    LaneBuffer<float> in_buffer, state_buffer, out_buffer;
    const float* in = random_lines(in_buffer, 3);
    const DeltaStep step{in,
                         in + kLanes,
                         in + 2 * kLanes,
                         kKeys,
                         0.9F,
                         0.3F,
                         random_lines(state_buffer, kKeys),
                         out_buffer.reserve(1)};
    const std::vector<double> before(step.state, step.state + kKeys * kLanes);
    kernels.delta_step(step);
    for (int64_t lane = 0; lane < kLanes; ++lane) {
      double recalled = 0, out = 0;
      for (int64_t k = 0; k < kKeys; ++k) recalled += 0.9 * before[k * kLanes + lane] * step.key[k];
      for (int64_t k = 0; k < kKeys; ++k) {
        const double next =
            0.9 * before[k * kLanes + lane] + step.key[k] * 0.3 * (step.value[lane] - recalled);
        EXPECT_NEAR(step.state[k * kLanes + lane], next, 1e-6);
        out += next * step.query[k];
      }
      EXPECT_NEAR(step.out[lane], out, 2e-6);
    }
  });
}

TEST_F(KernelTest, PortableFunctionsEqualTheSystemsWithinRounding) {
  for (int i = 0; i < 5000; ++i) {
    const double x = random(700), angle = random(1e6F) * random(),
                 positive = std::exp(x * random());
    ASSERT_NEAR(portable::exp(x) / std::exp(x), 1, 1e-15);
    ASSERT_NEAR(portable::log(positive), std::log(positive), 1e-15 * std::fabs(std::log(positive)));
    ASSERT_NEAR(portable::sin_cos(angle).sine, std::sin(angle), 1e-15);
    ASSERT_NEAR(portable::sin_cos(angle).cosine, std::cos(angle), 1e-15);
  }
  EXPECT_NEAR(portable::pow(1e4, 0.25), 10, 1e-14);
  EXPECT_EQ(portable::exp(0), 1);
  EXPECT_EQ(portable::exp(-INFINITY), 0);
  EXPECT_TRUE(std::isnan(portable::log(portable::exp(NAN))));
}

TEST(ChooseKernels, NamesWhatTheCpuHasWhenASetIsMissing) {
  EXPECT_STREQ(choose_kernels("scalar").value()->name, "scalar");
  const auto missing = choose_kernels("mmx");
  ASSERT_FALSE(missing);
  EXPECT_NE(missing.error().message.find(instruction_sets().front()->name), std::string::npos);
}

}  // namespace
}  // namespace muster::engine
