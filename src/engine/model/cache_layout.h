#pragma once

#include <cstdint>
#include <vector>

#include "engine/families/decoder_spec.h"

namespace muster::engine {

// Where each layer keeps what later tokens need.
//
// Keys and values are stored in chunks of kChunkTokens tokens, as [layer][head][key, value][token],
// so one head's keys for consecutive tokens are adjacent. A float64 key is longer than its value,
// so these two share one entry. A token is known by the address of its first entry. Recurrent
// layers instead share one state per sequence.
class CacheLayout {
 public:
  static constexpr int64_t kChunkTokens = 32;

  explicit CacheLayout(const DecoderSpec& spec);

  // From one token's address to the next within a chunk.
  [[nodiscard]] int64_t token_step() const { return token_step_; }
  [[nodiscard]] int64_t token_bytes() const { return entries_ * entry_bytes_; }
  // In bytes from a token's address.
  [[nodiscard]] int64_t key_offset(int64_t layer, int64_t head) const {
    return (starts_[layer] + head) * kChunkTokens * entry_bytes_;
  }
  [[nodiscard]] int64_t value_offset(int64_t layer, int64_t head) const {
    return key_offset(layer, head) + value_distance_;
  }

  // In floats. A layer has the matrices of its value heads, then the convolution's past inputs.
  [[nodiscard]] int64_t state_size() const { return state_size_; }  // 0: no recurrent layer.
  [[nodiscard]] int64_t head_state_size() const { return head_state_size_; }
  [[nodiscard]] int64_t state_offset(int64_t layer) const { return starts_[layer]; }

 private:
  int64_t key_bytes_, entry_bytes_, token_step_, value_distance_, entries_ = 0;
  int64_t head_state_size_, state_size_ = 0;
  std::vector<int64_t> starts_;  // Each layer's first entry, or its offset in the state.
};

}  // namespace muster::engine
