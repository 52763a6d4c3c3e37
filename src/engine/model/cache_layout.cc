#include "engine/model/cache_layout.h"

#include "engine/kernels/panels.h"

namespace muster::engine {

CacheLayout::CacheLayout(const DecoderSpec& spec)
    : key_bytes_(spec.head_dim * (spec.float64_attention ? 8 : 4)),
      entry_bytes_(divide_up(key_bytes_ + spec.head_dim * 4, 8) * 8),
      token_step_(spec.float64_attention ? entry_bytes_ : key_bytes_),
      value_distance_(spec.float64_attention ? key_bytes_ : kChunkTokens * key_bytes_),
      head_state_size_(spec.delta_net.key_dim * divide_up(spec.delta_net.value_dim, kLanes) *
                       kLanes) {
  const DeltaNetSpec& delta = spec.delta_net;
  const int64_t channels =
      2 * delta.key_heads * delta.key_dim + delta.value_heads * delta.value_dim;
  for (const LayerSpec& layer : spec.layers) {
    if (layer.mixer == Mixer::kAttention) {
      starts_.push_back(entries_);
      entries_ += spec.kv_heads;
    } else {
      starts_.push_back(state_size_);
      state_size_ += delta.value_heads * head_state_size_ +
                     divide_up(channels * (delta.convolution - 1), kLanes) * kLanes;
    }
  }
}

}  // namespace muster::engine
