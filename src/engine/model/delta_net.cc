#include "engine/model/delta_net.h"

#include <algorithm>
#include <cmath>
#include <vector>

#include "engine/math/portable_math.h"

namespace muster::engine {
namespace {

constexpr int64_t kChannelBlock = 256;

// Calls step(row, state) for each row, where `state` is one part of the state of the row's chain.
template <typename Step>
void for_each_state(std::span<const Row> rows, int64_t offset, int64_t size, const Step& step) {
  for (size_t r = 0; r < rows.size(); ++r) {
    const Row& row = rows[r];
    float* state = row.state + offset;
    if (row.starts_chain && row.resume == nullptr) std::fill_n(state, size, 0.0F);
    if (row.resume != nullptr) std::copy_n(row.resume + offset, size, state);
    step(static_cast<int64_t>(r), state);
    if (row.save != nullptr) std::copy_n(state, size, row.save + offset);
  }
}

// Reads out.size() columns of a row and scales them to the given length.
void read_with_length(const float* in, int64_t step, double length, std::vector<float>& out) {
  double squares = 1e-6;
  for (size_t i = 0; i < out.size(); ++i) squares += double{in[i * step]} * in[i * step];
  const auto factor = static_cast<float>(length / std::sqrt(squares));
  for (size_t i = 0; i < out.size(); ++i) out[i] = in[i * step] * factor;
}

double softplus(double x) { return x > 20 ? x : portable::log(1 + portable::exp(x)); }

}  // namespace

void DeltaNet::project(const DeltaNetWeights& weights, const Panels& x) {
  compute_.project(weights.qkv, x, qkv_);
  compute_.project(weights.gate, x, gate_);
  compute_.project(weights.strength, x, strength_);
  compute_.project(weights.decay, x, decay_);
}

void DeltaNet::advance(int64_t layer, const DeltaNetWeights& weights, std::span<const Row> rows) {
  compute_.pool.for_each(divide_up(qkv_.columns(), kChannelBlock), [&](int64_t block) {
    const int64_t first = block * kChannelBlock;
    convolve(layer, weights, rows, first, std::min(kChannelBlock, qkv_.columns() - first));
  });
  compute_.activate(compute_.spec.activation, qkv_);
  compute_.add_noise(qkv_);
  mixed_.resize(gate_.rows(), gate_.columns());
  compute_.pool.for_each(compute_.spec.delta_net.value_heads,
                         [&](int64_t head) { advance_head(layer, weights, rows, head); });
}

void DeltaNet::finish(const DeltaNetWeights& weights, Panels& out) {
  compute_.normalize(weights.norm, mixed_, mixed_);
  compute_.activate(Activation::kSilu, gate_);
  Compute::scale(gate_, mixed_);
  compute_.project(weights.out, mixed_, out);
}

void DeltaNet::convolve(int64_t layer, const DeltaNetWeights& weights, std::span<const Row> rows,
                        int64_t first_channel, int64_t channels) {
  const DeltaNetSpec& spec = compute_.spec.delta_net;
  const int64_t past = spec.convolution - 1;
  const int64_t offset = layout_.state_offset(layer) +
                         spec.value_heads * layout_.head_state_size() + first_channel * past;
  for_each_state(rows, offset, channels * past, [&](int64_t row, float* history) {
    for (int64_t c = first_channel; c < first_channel + channels; ++c, history += past) {
      const float* taps = weights.convolution.data() + c * spec.convolution;
      float& value = qkv_.row(row)[c * qkv_.step()];
      float sum = 0;
      for (int64_t t = 0; t < past; ++t) {
        sum += taps[t] * history[t];
        history[t] = t + 1 < past ? history[t + 1] : value;
      }
      value = sum + taps[past] * value;
    }
  });
}

void DeltaNet::advance_head(int64_t layer, const DeltaNetWeights& weights,
                            std::span<const Row> rows, int64_t head) {
  const DeltaNetSpec& spec = compute_.spec.delta_net;
  const int64_t keys_start = spec.key_heads * spec.key_dim;
  const int64_t query_column = head / (spec.value_heads / spec.key_heads) * spec.key_dim;
  const double rate = portable::exp(weights.decay_log[head]);
  std::vector<float> query(static_cast<size_t>(spec.key_dim)), key(query.size());
  alignas(64) float value[kLanes] = {}, out[kLanes];
  const int64_t size = layout_.head_state_size(), step = qkv_.step();
  for_each_state(
      rows, layout_.state_offset(layer) + head * size, size, [&](int64_t row, float* state) {
        const float* in = qkv_.row(row);
        read_with_length(in + query_column * step, step, 1 / std::sqrt(spec.key_dim), query);
        read_with_length(in + (keys_start + query_column) * step, step, 1, key);
        const double time = softplus(decay_.row(row)[head * step] + weights.decay_bias[head]);
        const auto decay = static_cast<float>(portable::exp(-rate * time));
        const auto strength =
            static_cast<float>(1 / (1 + portable::exp(-strength_.row(row)[head * step])));
        for (int64_t done = 0; done < spec.value_dim; done += kLanes) {
          const int64_t count = std::min(kLanes, spec.value_dim - done);
          const int64_t column = head * spec.value_dim + done;
          for (int64_t i = 0; i < count; ++i) value[i] = in[(2 * keys_start + column + i) * step];
          compute_.kernels.delta_step({query.data(), key.data(), value, spec.key_dim, decay,
                                       strength, state + done * spec.key_dim, out});
          for (int64_t i = 0; i < count; ++i) mixed_.row(row)[(column + i) * step] = out[i];
        }
      });
}

}  // namespace muster::engine
