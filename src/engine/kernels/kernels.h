#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "base/result.h"
#include "engine/kernels/panels.h"
#include "engine/weights/safetensors.h"

namespace muster::engine {

// The numbers from one output's weights to the next in Product::weights.
inline constexpr int64_t kWeightStride = 400;

// The keys or the values of one head, or rows of weights: vector j starts at tokens[j] + offset.
struct CachedVectors {
  const char* const* tokens;
  int64_t count, offset, size;
};

// out[row][o] = the sum of weights[o][k] x in[row][k], as one chain of fused multiply-adds in order
// of k. `in` and `out` are laid out as Panels.
struct Product {
  const float* weights;
  const float* in;
  float* out;
  int64_t in_stride, out_stride;
  int64_t rows, outputs, depth;
  bool accumulate;              // The chain continues from `out` instead of starting at 0.
  CachedVectors upcoming = {};  // To prefetch. Its size counts bytes.
};

// A Product for one panel that reads the weights where they are stored. Input k of a row is
// in[k * in_step + row], and its result o is out[o * out_step + row * out_row_step]. With more
// than kFewRows rows, `in` and `out` must be panels, and all their lanes may be written.
struct StreamedProduct {
  CachedVectors weights;  // Aligned to their elements.
  int64_t upcoming;       // weights.tokens has so many further entries, to prefetch.
  Dtype dtype;
  const float* in;
  int64_t rows, in_step;  // As in Panels, whose padding may be read.
  float* out;
  int64_t out_step, out_row_step;
  bool accumulate;
};

// RMSNorm, or LayerNorm if it subtracts the mean, over `size` columns of a panel.
struct Normalization {
  const float* weights;
  const float* biases;  // Null: none.
  int64_t size;
  double epsilon;
  bool subtracts_mean;
  int64_t step = kLanes;  // Panels::step().
};

// For each of a few queries, out[row][i] = the chain of weights[row][j] x value j[i], and sums[row]
// = the sum of its weights in order of j.
struct RowMix {
  const float* weights;
  int64_t rows, stride;
  CachedVectors values;
  float *out, *sums;
};

// The state of a log-sum-exp over logits that arrive in blocks.
struct alignas(64) LogitSummary {
  float top[kLanes], second[kLanes];
  float sum[kLanes];  // Of exp(logit - top).
  int32_t top_index[kLanes];
};

// One token of the gated delta rule, for kLanes dimensions of one value head. Here the lanes are
// dimensions.
struct DeltaStep {
  const float *query, *key;  // [key_dim]
  const float* value;        // [kLanes]
  int64_t key_dim;
  float decay, strength;
  float* state;  // [key_dim][kLanes]
  float* out;    // [kLanes]
};

// The functions that exist once per instruction set. All sets with FMA give the same bits. Arrays
// of lanes are [line][kLanes] and aligned to 64 bytes. A function that is told how many `lanes` are
// in use may skip the others.
struct Kernels {
  const char* name;
  int64_t max_streamed_rows;  // Products of more rows use `multiply` instead of `stream`.
  int64_t min_block_rows;     // Products of fewer rows spend much of their time on the weights.

  void (*widen)(const char* in, Dtype dtype, int64_t count, float* out);
  void (*multiply)(const Product& product);
  void (*stream)(const StreamedProduct& product);
  // Adds one bias to all lanes of each line.
  void (*add_biases)(const float* biases, int64_t lines, float* x);
  // x[i] -= other[i], at any alignment.
  void (*subtract)(const float* other, int64_t count, float* x);
  // `out` may be `in`.
  void (*normalize)(const Normalization& norm, const float* in, float* out);

  // scores[j] = the chain of queries[i] x key j[i]. The keys have the type of the queries.
  void (*score)(const float* queries, int64_t lanes, const CachedVectors& keys, float* scores);
  void (*score64)(const double* queries, int64_t lanes, const CachedVectors& keys, double* scores);
  // weights[j] = exp((scores[j] - the largest) x scale), and `sums` is their sum in order of j.
  void (*soften)(const float* scores, int64_t lanes, int64_t count, float scale, float* weights,
                 float* sums);
  void (*soften64)(const double* scores, int64_t lanes, int64_t count, double scale, float* weights,
                   float* sums);
  // out[i] = the chain of weights[j] x value j[i].
  void (*mix)(const float* weights, int64_t lanes, const CachedVectors& values, float* out);
  // As `soften`, in place and without the sum, for the `lines` x kLanes scores of one query.
  void (*soften_row)(float* scores, int64_t lines, float scale);
  void (*mix_rows)(const RowMix& mix);

  // In place, on `lines` x kLanes numbers.
  void (*silu)(float* x, int64_t lines);
  void (*gelu)(float* x, int64_t lines);
  void (*gelu_tanh)(float* x, int64_t lines);
  void (*sigmoid)(float* x, int64_t lines);
  void (*soft_cap)(float* x, int64_t lines, float scale, float cap);  // cap tanh(x scale / cap)

  // Adds the logits of the tokens from `first_token` on. Token 0 of a summary has `is_first`.
  void (*summarize)(const float* logits, int64_t count, int32_t first_token, bool is_first,
                    LogitSummary& summary);
  void (*delta_step)(const DeltaStep& step);
};

// Those that this CPU has, fastest first, out of "avx512", "avx2", "neon", "sse4" and "scalar".
// "sse4" has no FMA. "scalar" is far slower than the others.
std::vector<const Kernels*> instruction_sets();

// By name. Empty: the one that MUSTER_INSTRUCTION_SET names, or else the fastest.
Result<const Kernels*> choose_kernels(std::string name);

}  // namespace muster::engine
