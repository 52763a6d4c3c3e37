#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/result.h"
#include "engine/families/decoder_spec.h"
#include "engine/families/decoder_weights.h"
#include "engine/families/stored_names.h"
#include "engine/weights/checkpoint.h"
#include "engine/weights/matrix.h"

namespace muster::engine {

enum class Bias { kNo, kYes };
constexpr Bias bias_if(bool condition) { return condition ? Bias::kYes : Bias::kNo; }

// Finds weights in a checkpoint and checks their types and shapes. It keeps the first error, and
// all later weights are empty, so that the caller can read on and check status() once.
//
// Without a checkpoint it only counts parameters, and all weights are empty.
class WeightReader {
 public:
  using Shape = std::vector<int64_t>;

  // `spec` must have been read from a configuration.
  WeightReader(const DecoderSpec& spec, const Checkpoint* checkpoint);

  // Sets the prefix of all following names.
  void enter(std::string prefix) { prefix_ = std::move(prefix); }

  [[nodiscard]] bool is_counting() const { return checkpoint_ == nullptr; }
  [[nodiscard]] bool has(std::string_view name) const;

  // These take the name of a tensor. The matrix's columns are the last dimension.
  Matrix matrix(std::string_view name, const Shape& shape);
  std::vector<float> values(std::string_view name, const Shape& shape);

  // These take the name of a module, whose tensors end in ".weight" and ".bias".
  Linear linear(const std::string& name, int64_t outputs, int64_t inputs, Bias bias = Bias::kNo);
  Linear transposed_linear(const std::string& name, int64_t outputs, int64_t inputs);  // With bias.
  Scales norm(const std::string& name, int64_t size);
  Scales norm(const std::string& name) { return norm(name, spec_.hidden); }

  [[nodiscard]] const Status& status() const { return status_; }
  [[nodiscard]] const TensorsByName& used() const { return used_; }
  [[nodiscard]] int64_t parameters() const { return parameters_; }

 private:
  [[nodiscard]] std::string stored(std::string_view name) const;
  Result<const TensorView*> find(std::string_view name, const Shape& shape);

  const DecoderSpec& spec_;
  const Checkpoint* checkpoint_;
  const WeightNames& names_;
  float norm_offset_;
  std::string prefix_;
  Status status_;
  TensorsByName used_;
  int64_t parameters_ = 0;
};

// `count` consecutive outputs of a fused projection.
Linear outputs_of(const Linear& fused, int64_t first, int64_t count);
// One of `parts` projections whose outputs alternate in groups of `head_dim`.
Linear interleaved_part(const Linear& fused, int64_t part, int64_t parts, int64_t head_dim);

}  // namespace muster::engine
