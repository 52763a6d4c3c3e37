#include "engine/llama/card_check.h"

#include <ggml-alloc.h>

#include <cmath>
#include <cstdio>
#include <string>
#include <vector>

#include "engine/llama/confinement.h"
#include "engine/llama/temporary_folder.h"

namespace muster::engine::llama {
namespace {

constexpr int64_t kLayerWidth = 256;

// A backend, and the tensors that it holds.
struct Workspace {
  Owned<ggml_backend> backend;
  Owned<ggml_context> context;
  Owned<ggml_backend_buffer> buffer;

  static Result<Workspace> open(ggml_backend_dev_t device) {
    constexpr size_t kContextBytes = 1U << 20;
    take_error();
    Workspace made{{LLAMA(ggml_backend_dev_init)(device, nullptr), {LLAMA(ggml_backend_free)}},
                   {LLAMA(ggml_init)({kContextBytes, nullptr, true}), {LLAMA(ggml_free)}},
                   {}};
    if (made.backend && made.context) return made;
    return fail(Code::kFailed, "the GPU cannot be opened: " + take_error());
  }

  Status allocate() {
    buffer = {LLAMA(ggml_backend_alloc_ctx_tensors)(context.get(), backend.get()),
              {LLAMA(ggml_backend_buffer_free)}};
    if (buffer) return {};
    return fail(Code::kFailed, "the GPU has no free memory: " + take_error());
  }
};

std::vector<float> wave(int64_t count, double step) {
  std::vector<float> values;
  for (int64_t i = 0; i < count; ++i)
    values.push_back(static_cast<float>(std::sin(step * static_cast<double>(i * i))));
  return values;
}

// A normalization, a product with Q4_K weights and an activation.
Result<std::vector<float>> compute_layer(ggml_backend_dev_t device, int64_t tokens) {
  MUSTER_TRY(Workspace space, Workspace::open(device));
  ggml_context* context = space.context.get();
  ggml_tensor* weights =
      LLAMA(ggml_new_tensor_2d)(context, GGML_TYPE_Q4_K, kLayerWidth, kLayerWidth);
  ggml_tensor* input = LLAMA(ggml_new_tensor_2d)(context, GGML_TYPE_F32, kLayerWidth, tokens);
  ggml_tensor* normalized = LLAMA(ggml_rms_norm)(context, input, 1e-5F);
  ggml_tensor* output =
      LLAMA(ggml_silu)(context, LLAMA(ggml_mul_mat)(context, weights, normalized));
  ggml_cgraph* graph = LLAMA(ggml_new_graph)(context);
  LLAMA(ggml_build_forward_expand)(graph, output);
  MUSTER_TRY_STATUS(space.allocate());

  std::vector<char> packed(LLAMA(ggml_nbytes)(weights));
  LLAMA(ggml_quantize_chunk)
  (GGML_TYPE_Q4_K, wave(kLayerWidth * kLayerWidth, 0.37).data(), packed.data(), 0, kLayerWidth,
   kLayerWidth, nullptr);
  LLAMA(ggml_backend_tensor_set)(weights, packed.data(), 0, packed.size());
  std::vector<float> values = wave(kLayerWidth * tokens, 0.91);
  const size_t bytes = values.size() * sizeof(float);
  LLAMA(ggml_backend_tensor_set)(input, values.data(), 0, bytes);
  if (LLAMA(ggml_backend_graph_compute)(space.backend.get(), graph) != GGML_STATUS_SUCCESS)
    return fail(Code::kFailed, "the GPU cannot compute: " + take_error());
  LLAMA(ggml_backend_tensor_get)(output, values.data(), 0, bytes);
  return values;
}

}  // namespace

Status start_device(ggml_backend_dev_t device) {
  MUSTER_TRY(Workspace space, Workspace::open(device));
  ggml_tensor* tensor =
      LLAMA(ggml_new_tensor_2d)(space.context.get(), GGML_TYPE_F32, kLayerWidth, 1);
  MUSTER_TRY_STATUS(space.allocate());
  const std::vector<float> sent = wave(kLayerWidth, 1);
  std::vector<float> received(sent.size());
  LLAMA(ggml_backend_tensor_set)(tensor, sent.data(), 0, sent.size() * sizeof(float));
  LLAMA(ggml_backend_tensor_get)(tensor, received.data(), 0, sent.size() * sizeof(float));
  if (received == sent) return {};
  return fail(Code::kFailed, "the GPU's memory returned other values than it was given");
}

Status compare_with_cpu(ggml_backend_dev_t device) {
  // Rounding the activations to 8 bits, which backends do differently, changes less than 1%.
  constexpr double kMaxRelativeError = 0.05;
  ggml_backend_dev_t cpu = LLAMA(ggml_backend_dev_by_type)(GGML_BACKEND_DEVICE_TYPE_CPU);
  for (const int64_t tokens : {1, 64}) {  // Generation and scoring have different kernels.
    MUSTER_TRY(const auto expected, compute_layer(cpu, tokens));
    MUSTER_TRY(const auto computed, compute_layer(device, tokens));
    double errors = 0, squares = 0;
    for (size_t i = 0; i < expected.size(); ++i) {
      errors += std::pow(double{computed[i]} - expected[i], 2);
      squares += std::pow(double{expected[i]}, 2);
    }
    const double error = std::sqrt(errors / squares);
    if (error <= kMaxRelativeError) continue;
    char text[80];
    std::snprintf(text, sizeof text, "its results differ from the CPU's by %.3g%%", 100 * error);
    return fail(Code::kFailed, text);
  }
  return {};
}

Status check_cards() {
  const Path temporary = make_temporary_folder();
  MUSTER_TRY(const Path library, open_library());
  std::vector<ggml_backend_dev_t> devices;
  for (const Card& card : usable_cards()) devices.push_back(card.device);
  if (devices.empty()) devices = {LLAMA(ggml_backend_dev_by_type)(GGML_BACKEND_DEVICE_TYPE_CPU)};
  for (ggml_backend_dev_t device : devices) MUSTER_TRY_STATUS(start_device(device));
  MUSTER_TRY_STATUS(confine({library}, temporary));
  for (ggml_backend_dev_t device : devices) MUSTER_TRY_STATUS(compare_with_cpu(device));
  return {};
}

}  // namespace muster::engine::llama
