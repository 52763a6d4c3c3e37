// Which tensor of the checkpoint is which weight.
#include "engine/families/decoder_weights.h"

#include <ATen/Parallel.h>
#include <ATen/ops/empty.h>
#include <ATen/ops/from_blob.h>
#include <ATen/ops/linear.h>

#include <cstring>
#include <numeric>

#include "engine/families/stored_names.h"
#include "engine/families/weight_names.h"

namespace muster::engine {
namespace {

using Layer = DecoderWeights::Layer;
using Linear = DecoderWeights::Linear;
using Scales = DecoderWeights::Scales;

std::string for_layer(const std::string& pattern, int64_t index) {
  std::string name = pattern;
  if (const size_t at = name.find("{}"); at != std::string::npos) {
    name.replace(at, 2, std::to_string(index));
  }
  return name;
}

std::string shape_text(const std::vector<int64_t>& shape) {
  std::string text = "[";
  for (int64_t size : shape) text += (text.size() > 1 ? ", " : "") + std::to_string(size);
  return text + "]";
}

bool is_aligned(const void* data) {
  return reinterpret_cast<uintptr_t>(data) % alignof(float) == 0;
}

// A float32 tensor over the mapped bytes, or a widened copy when they are 16-bit or not aligned.
at::Tensor as_float32(const TensorView& view) {
  auto* bytes = const_cast<char*>(view.bytes.data());
  if (view.dtype == Dtype::kFloat32 && is_aligned(bytes)) {
    return at::from_blob(bytes, view.shape, at::kFloat);
  }
  const at::ScalarType type = view.dtype == Dtype::kFloat32   ? at::kFloat
                              : view.dtype == Dtype::kFloat16 ? at::kHalf
                                                              : at::kBFloat16;
  at::Tensor copy = at::empty(view.shape, type);
  std::memcpy(copy.mutable_data_ptr(), bytes, view.bytes.size());
  return copy.to(at::kFloat);
}

// Softmax does not see what all rows of a head have in common, but float32 does: most of each row
// of pythia-70m's is one vector, which puts every logit near 1,000, where rounding alone is more
// than two machines may differ. Such a head is copied without it; any other stays where it is
// mapped. The vector is the mean of some rows, added in a fixed order.
at::Tensor centered(const at::Tensor& head) {
  constexpr int64_t kEvery = 64;
  constexpr double kMostInCommon = 2.0 / 3;  // Of the rows' squares.
  const int64_t width = head.size(1), rows = (head.size(0) + kEvery - 1) / kEvery;
  std::vector<double> mean(static_cast<size_t>(width));
  double squares = 0;
  for (int64_t row = 0; row < rows; ++row) {
    const float* values = head.const_data_ptr<float>() + row * kEvery * width;
    for (int64_t i = 0; i < width; ++i) {
      const double share = values[i] / static_cast<double>(rows);
      mean[i] += share;
      squares += share * values[i];
    }
  }
  const double in_common = std::inner_product(mean.begin(), mean.end(), mean.begin(), 0.0);
  if (!(in_common > kMostInCommon * squares)) return head;
  return head.sub(at::from_blob(mean.data(), {width}, at::kDouble).to(at::kFloat));
}

class WeightReader {
 public:
  WeightReader(const DecoderSpec& spec, const Checkpoint& checkpoint, TensorsByName& used)
      : spec_(spec), checkpoint_(checkpoint), names_(weight_names(spec.family)), used_(used) {}

  Result<DecoderWeights> all() {
    DecoderWeights weights;
    MUSTER_TRY_STATUS(tables(weights));
    const at::Tensor first_row = weights.head.narrow(0, 0, 1);
    weights.head = centered(weights.head);
    weights.head_center = first_row.sub(weights.head.narrow(0, 0, 1));
    MUSTER_TRY(weights.final_norm, norm(names_.final_norm));
    for (int64_t i = 0; i < spec_.layers; ++i) {
      MUSTER_TRY(weights.layers.emplace_back(), layer(i));
    }
    return weights;
  }

 private:
  [[nodiscard]] bool has(const std::string& weight) const {
    return checkpoint_.find(stored_name(checkpoint_, names_, weight)) != nullptr;
  }

  Result<at::Tensor> tensor(const std::string& weight, const std::vector<int64_t>& shape) {
    const std::string name = stored_name(checkpoint_, names_, weight);
    const TensorView* view = checkpoint_.find(name);
    if (view == nullptr) return fail(Code::kDataLoss, "the checkpoint has no tensor " + name);
    if (view->dtype == Dtype::kOther) {
      return fail(Code::kUnsupported,
                  name + " is stored as " + view->type + "; this engine reads F32, F16 and BF16");
    }
    if (view->shape != shape) {
      return fail(Code::kDataLoss, name + " has shape " + shape_text(view->shape) +
                                       ", config.json asks for " + shape_text(shape));
    }
    used_.emplace(name, view);
    return as_float32(*view);
  }

  Result<Linear> linear(const std::string& name, int64_t out, int64_t in, bool bias) {
    Linear read;
    MUSTER_TRY(read.weight, tensor(name + ".weight", {out, in}));
    if (bias) {
      MUSTER_TRY(read.bias, tensor(name + ".bias", {out}));
    }
    return read;
  }

  Result<Scales> norm(const std::string& name) {
    Scales read;
    MUSTER_TRY(read.weight, tensor(name + ".weight", {spec_.hidden}));
    if (spec_.norm == Norm::kLayer) {
      MUSTER_TRY(read.bias, tensor(name + ".bias", {spec_.hidden}));
    }
    return read;
  }

  Result<Layer> layer(int64_t index) {
    Layer read;
    const int64_t h = spec_.hidden, q = spec_.heads * spec_.head_dim,
                  kv = spec_.kv_heads * spec_.head_dim;
    const bool bias = spec_.attention_bias;
    auto name = [&](const std::string& pattern) { return for_layer(pattern, index); };
    MUSTER_TRY(read.attention_norm, norm(name(names_.attention_norm)));
    MUSTER_TRY(read.mlp_norm, norm(name(names_.mlp_norm)));
    if (spec_.fused_qkv) {
      MUSTER_TRY(read.fused_qkv, linear(name(names_.fused_qkv), 3 * q, h, bias));
    } else {
      MUSTER_TRY(read.query, linear(name(names_.query), q, h, bias));
      MUSTER_TRY(read.key, linear(name(names_.key), kv, h, bias));
      MUSTER_TRY(read.value, linear(name(names_.value), kv, h, bias));
    }
    MUSTER_TRY(read.attention_out, linear(name(names_.attention_out), h, q, bias));
    if (spec_.gated_mlp) {
      MUSTER_TRY(read.gate, linear(name(names_.gate), spec_.inner, h, spec_.mlp_bias));
    }
    MUSTER_TRY(read.up, linear(name(names_.up), spec_.inner, h, spec_.mlp_bias));
    MUSTER_TRY(read.down, linear(name(names_.down), h, spec_.inner, spec_.mlp_bias));
    return read;
  }

  // As transformers ties: where the checkpoint has both tables each is used, whatever config.json
  // says of them; where it has one, a tied model uses it for both.
  Status tables(DecoderWeights& weights) {
    const std::vector<int64_t> table = {spec_.vocabulary, spec_.hidden};
    const std::string embedding = names_.embedding + ".weight", head = names_.head + ".weight";
    if (spec_.tied_head && has(embedding) != has(head)) {
      MUSTER_TRY(weights.embedding, tensor(has(head) ? head : embedding, table));
      weights.head = weights.embedding;
      return {};
    }
    MUSTER_TRY(weights.embedding, tensor(embedding, table));
    MUSTER_TRY(weights.head, tensor(head, table));
    return {};
  }

  const DecoderSpec& spec_;
  const Checkpoint& checkpoint_;
  const WeightNames names_;
  TensorsByName& used_;
};

}  // namespace

at::Tensor DecoderWeights::Linear::operator()(const at::Tensor& x) const {
  return at::linear(x, weight, bias.defined() ? std::optional<at::Tensor>(bias) : std::nullopt);
}

Result<DecoderWeights> read_weights(const DecoderSpec& spec, const Checkpoint& checkpoint,
                                    TensorsByName& used) {
  return WeightReader(spec, checkpoint, used).all();
}

Digest digest_of(const TensorsByName& tensors) {
  const std::vector<std::pair<std::string, const TensorView*>> used(tensors.begin(), tensors.end());
  std::vector<Digest> digests(used.size());
  at::parallel_for(0, static_cast<int64_t>(used.size()), 1, [&](int64_t begin, int64_t end) {
    for (auto i = static_cast<size_t>(begin); i < static_cast<size_t>(end); ++i) {
      digests[i] = sha256(used[i].second->bytes);
    }
  });
  Hasher all;
  for (size_t i = 0; i < used.size(); ++i) {
    const auto& [name, view] = used[i];
    all.add_field(name);
    all.add_field(view->type + shape_text(view->shape));
    all.add_field(digests[i].view());
  }
  return all.finish_sha256();
}

}  // namespace muster::engine
