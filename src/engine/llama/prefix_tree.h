#pragma once

#include <cstdint>
#include <span>
#include <vector>

#include "engine/llama/context.h"
#include "engine/model/prediction.h"

namespace muster::engine::llama {

// Plans the batches for a group of sequences, so that a common prefix is computed once. A branch of
// their tree is computed to its end, and its slot is then forked for its children. No slot is cut
// back, so this also suits recurrent models.
class PrefixTree {
 public:
  // A row whose logits are for those of `sequences` that have an output at its position.
  struct Output {
    size_t row;
    int64_t position;
    std::span<const Sequence* const> sequences;
  };
  struct Batch {
    std::vector<Context::Row> rows;
    std::vector<Output> outputs;
  };

  // The sequences point into one array, and are in lexicographic order. The context needs a slot
  // for each distinct one.
  PrefixTree(Context& context, std::span<const Sequence* const> sequences);

  // The caller computes a batch before it asks for the next. After the last, the result has no
  // rows, and all slots are released.
  Batch next_batch();

 private:
  struct Branch {
    std::span<const Sequence* const> sequences;
    Slot slot;
    size_t checkpoint = 0;  // Where it leaves a cached sequence that could not be cut there.

    [[nodiscard]] size_t end() const;  // Of the tokens that are computed before it changes.
  };
  // Whether only one of its tokens is left, as in a step of generation.
  [[nodiscard]] bool is_step(const Branch& branch) const;
  [[nodiscard]] bool steps_go_alone() const;
  void split(Branch branch, std::vector<Branch>& open);

  Context* context_;
  const Sequence *last_, *last_of_caller_;
  std::vector<Branch> branches_;
};

}  // namespace muster::engine::llama
