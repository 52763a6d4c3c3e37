#pragma once

#include <span>
#include <vector>

#include "engine/model/batch.h"
#include "engine/model/cache_layout.h"
#include "engine/model/compute.h"
#include "engine/model/rotations.h"

namespace muster::engine {

// For each chain of a block, the cache addresses of its tokens from position 0 on.
struct Paths {
  int32_t first_chain = 0;
  std::vector<std::vector<char*>> chains;

  [[nodiscard]] const std::vector<char*>& of(const Row& row) const {
    return chains[row.chain - first_chain];
  }
};

// The attention of one layer for one block of rows. Owns its intermediate results.
class Attention {
 public:
  Attention(const Compute& compute, const CacheLayout& layout, const Rotations& rotations)
      : compute_(compute), layout_(layout), rotations_(rotations) {}

  struct Input {
    int64_t layer;
    const AttentionWeights& weights;
    const Paths& paths;
    std::span<const Row> rows;
    const Panels& x;
  };

  // Writes the keys and values of new rows to the cache.
  void store(const Input& input);
  // The cache must hold this layer's keys and values of the rows and of all their ancestors.
  void attend(const Input& input, Panels& out);

 private:
  struct Tile;
  [[nodiscard]] std::vector<Tile> tiles_of(std::span<const Row> rows) const;
  void project_heads(const Linear& linear, const Scales& norm, const Panels& x, Panels& out) const;
  template <typename Number>
  void read_head(const Input& input, const Panels& from, const Linear& linear, int64_t row,
                 int64_t head, Number* out, int64_t stride) const;
  template <typename Number>
  void store_rows(const Input& input, int64_t panel);
  template <typename Number>
  void attend_tile(const Input& input, const Tile& tile, int64_t kv_head);

  const Compute& compute_;
  const CacheLayout& layout_;
  const Rotations& rotations_;
  Panels projected_, values_, mixed_;
};

}  // namespace muster::engine
