#include "engine/families/weight_reader.h"

#include <functional>
#include <numeric>

#include "engine/families/family.h"

namespace muster::engine {
namespace {

std::string bracketed(const WeightReader::Shape& shape) {
  std::string text = "[";
  for (const int64_t size : shape) {
    if (text.size() > 1) text += ", ";
    text += std::to_string(size);
  }
  return text + "]";
}

}  // namespace

WeightReader::WeightReader(const DecoderSpec& spec, const Checkpoint* checkpoint)
    : spec_(spec),
      checkpoint_(checkpoint),
      names_(family_of(spec).names),
      norm_offset_(family_of(spec).norm_offset) {}

std::string WeightReader::stored(std::string_view name) const {
  return stored_name(*checkpoint_, names_, std::string(prefix_).append(name));
}

bool WeightReader::has(std::string_view name) const {
  return !is_counting() && checkpoint_->find(stored(name)) != nullptr;
}

Result<const TensorView*> WeightReader::find(std::string_view name, const Shape& shape) {
  const std::string key = stored(name);
  const TensorView* view = checkpoint_->find(key);
  if (view == nullptr) return fail(Code::kDataLoss, "the checkpoint has no tensor " + key);
  if (view->dtype == Dtype::kOther) {
    return fail(Code::kUnsupported,
                key + " is stored as " + view->type + "; this engine reads F32, F16 and BF16");
  }
  if (view->shape != shape) {
    return fail(Code::kDataLoss, key + " has shape " + bracketed(view->shape) +
                                     ", config.json asks for " + bracketed(shape));
  }
  used_.emplace(key, view);
  return view;
}

Matrix WeightReader::matrix(std::string_view name, const Shape& shape) {
  const int64_t elements =
      std::accumulate(shape.begin(), shape.end(), int64_t{1}, std::multiplies<>());
  parameters_ += elements;
  if (is_counting() || !status_) return {};
  const auto view = find(name, shape);
  if (!view) {
    status_ = fail(view.error());
    return {};
  }
  return {.data = (*view)->bytes.data(),  // NOLINT(bugprone-suspicious-stringview-data-usage)
          .dtype = (*view)->dtype,
          .rows = elements / shape.back(),
          .columns = shape.back(),
          .row_stride = shape.back()};
}

std::vector<float> WeightReader::values(std::string_view name, const Shape& shape) {
  const Matrix source = matrix(name, shape);
  std::vector<float> read;
  read.reserve(source.rows * source.columns);
  for (int64_t row = 0; row < source.rows; ++row) {
    for (int64_t i = 0; i < source.columns; ++i) read.push_back(source.at(row, i));
  }
  return read;
}

Linear WeightReader::linear(const std::string& name, int64_t outputs, int64_t inputs, Bias bias) {
  Linear read{.weight = matrix(name + ".weight", {outputs, inputs})};
  if (bias == Bias::kYes) read.bias = values(name + ".bias", {outputs});
  return read;
}

Linear WeightReader::transposed_linear(const std::string& name, int64_t outputs, int64_t inputs) {
  Matrix weight = matrix(name + ".weight", {inputs, outputs});
  std::swap(weight.rows, weight.columns);
  std::swap(weight.row_stride, weight.column_stride);
  return {weight, values(name + ".bias", {outputs})};
}

Scales WeightReader::norm(const std::string& name, int64_t size) {
  Scales read{.weight = values(name + ".weight", {size})};
  for (float& weight : read.weight) weight += norm_offset_;
  if (spec_.norm == Norm::kLayer) read.bias = values(name + ".bias", {size});
  return read;
}

Linear outputs_of(const Linear& fused, int64_t first, int64_t count) {
  if (fused.weight.empty()) return {};
  Linear part{.weight = fused.weight};
  part.weight.data = fused.weight.address(first, 0);
  part.weight.rows = count;
  if (!fused.bias.empty()) {
    part.bias.assign(fused.bias.begin() + first, fused.bias.begin() + first + count);
  }
  return part;
}

Linear interleaved_part(const Linear& fused, int64_t part, int64_t parts, int64_t head_dim) {
  if (fused.weight.empty()) return {};
  Linear read{.weight = fused.weight};
  read.weight.data = fused.weight.address(part * head_dim, 0);
  read.weight.rows = fused.weight.rows / parts;
  read.weight.group_rows = head_dim;
  read.weight.group_stride = parts * head_dim * fused.weight.row_stride;
  for (int64_t i = 0; i < std::ssize(fused.bias); ++i) {
    if (i / head_dim % parts == part) read.bias.push_back(fused.bias[i]);
  }
  return read;
}

}  // namespace muster::engine
