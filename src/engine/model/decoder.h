#pragma once

#include <ATen/core/Tensor.h>

#include <functional>
#include <memory>
#include <span>

#include "base/digest.h"
#include "base/result.h"
#include "engine/model/cpu_forward.h"
#include "engine/model/decoder_spec.h"
#include "engine/model/kernels.h"
#include "engine/model/token_tree.h"
#include "engine/weights/checkpoint.h"

namespace muster::engine {

// A language model in float32, on the CPU.
class Decoder {
 public:
  // kUnsupported, kNotFound or kDataLoss, naming the file and the field or tensor. Tensors that no
  // weight of the family has are left alone, as transformers leaves them.
  static Result<Decoder> load(const Path& directory);

  // As CpuForward has it.
  [[nodiscard]] at::Tensor hidden_states(const TokenTree& tree,
                                         const std::function<void()>& progress) const {
    return forward_->hidden_states(tree, progress);
  }

  // What the vocabulary looks like after some of those rows. `visit` gets, for each entry of `rows`
  // in order, the index into `rows`, the logits [vocabulary] and their log-sum-exp; never more than
  // a block of logits exists at once. It may be called from several threads at a time.
  void for_each_logits(
      const at::Tensor& hidden, std::span<const int64_t> rows,
      const std::function<void(int64_t, const float*, const LogSumExp&)>& visit) const;

  // About how much a tree of so many rows takes on the CPU besides the weights, `picked` of which
  // are looked at in for_each_logits.
  [[nodiscard]] int64_t working_bytes(int64_t rows, int64_t picked) const;

  [[nodiscard]] const CpuForward& forward() const { return *forward_; }
  [[nodiscard]] const DecoderSpec& spec() const { return spec_; }
  // Of the tensors that the weights were loaded from; costs what digest_of() does.
  [[nodiscard]] Digest digest() const { return digest_of(used_); }
  [[nodiscard]] const Checkpoint& checkpoint() const { return checkpoint_; }

 private:
  DecoderSpec spec_;
  Checkpoint checkpoint_;
  TensorsByName used_;
  std::unique_ptr<CpuForward> forward_;
};

}  // namespace muster::engine
