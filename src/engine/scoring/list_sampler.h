#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <string>
#include <vector>

#include "base/token_lists.h"
#include "engine/model/prediction.h"
#include "engine/scoring/encoder.h"

namespace muster::engine {

// Makes the token lists of one window from its logits. They have the same bits on every machine if
// the logits do.
class ListSampler {
 public:
  explicit ListSampler(const Window& window);

  // As Observer::logits. It may run concurrently for different outputs, and again for the same one.
  void add(size_t output, const Prediction& prediction, std::span<const float> logits);
  // After all outputs were added.
  [[nodiscard]] std::string encoded() const { return encode_token_lists(lists_); }

 private:
  TokenLists lists_;
  std::vector<uint32_t> offsets_;
};

}  // namespace muster::engine
