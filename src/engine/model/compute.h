#pragma once

#include <functional>
#include <span>

#include "engine/cores/thread_pool.h"
#include "engine/families/decoder_spec.h"
#include "engine/families/decoder_weights.h"
#include "engine/kernels/kernels.h"
#include "engine/kernels/panels.h"
#include "engine/model/rounding_noise.h"

namespace muster::engine {

// The outputs of a product that one task computes.
inline constexpr int64_t kOutputBlock = 96;

// The operations on activations that all layers share, with what they run on.
struct Compute {
  const DecoderSpec& spec;
  const Kernels& kernels;
  ThreadPool& pool;
  RoundingNoise noise;
  // Called for every small piece of work, since one layer of a large model can take many seconds.
  std::function<void()> progress;

  // Resizes `out`.
  void multiply(const Matrix& weight, const Panels& in, Panels& out,
                std::span<const float> bias = {}) const;
  void project(const Linear& linear, const Panels& in, Panels& out) const;
  // out = activation(gate(in)) x up(in), or activation(up(in)) if there is no gate.
  void expand(const MlpWeights& mlp, const Panels& in, Panels& out) const;
  // Outputs `first` to `first + count`, at most kOutputBlock, on the calling thread. They go to the
  // columns of `out` from `column` on. `center`, unless empty, is taken from each weight row.
  // Prefetches the weights of the following outputs.
  void multiply_block(const Matrix& weight, std::span<const float> center, int64_t first,
                      int64_t count, const Panels& in, Panels& out, int64_t column) const;

  // Normalizes each group of scales.weight.size() columns; copies if there is no norm. `out` may be
  // `in`.
  void normalize(const Scales& scales, const Panels& in, Panels& out) const;
  void activate(Activation activation, Panels& x) const;
  void add(const Panels& addend, Panels& x) const;
  static void scale(const Panels& factor, Panels& x);
  void add_noise(Panels& x) const;
};

// Sets `out` to the given rows of `in`.
void gather_rows(const Panels& in, std::span<const int64_t> rows, Panels& out);

}  // namespace muster::engine
