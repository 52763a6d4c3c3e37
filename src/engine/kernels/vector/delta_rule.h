#pragma once

#include "engine/kernels/vector/lanes.h"

HWY_BEFORE_NAMESPACE();
namespace muster::engine::HWY_NAMESPACE {

inline void delta_step(const DeltaStep& step) {
  for (int64_t lane = 0; lane < kLanes; lane += kWidth<float>) {
    float* const state = step.state + lane;
    const Floats decay = splat(step.decay);
    Floats recalled = splat(0.0F);
    for (int64_t k = 0; k < step.key_dim; ++k) {
      recalled = fused(hn::Mul(load(state + k * kLanes), decay), splat(step.key[k]), recalled);
    }
    const Floats change = hn::Mul(hn::Sub(load(step.value + lane), recalled), splat(step.strength));
    Floats out = splat(0.0F);
    for (int64_t k = 0; k < step.key_dim; ++k) {
      const Floats next =
          fused(splat(step.key[k]), change, hn::Mul(load(state + k * kLanes), decay));
      store(next, state + k * kLanes);
      out = fused(next, splat(step.query[k]), out);
    }
    store(out, step.out + lane);
  }
}

}  // namespace muster::engine::HWY_NAMESPACE
HWY_AFTER_NAMESPACE();
