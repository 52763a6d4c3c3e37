#pragma once

// A device that is not the CPU, for machines without a GPU: LibTorch's slot for those of others.
// Its memory is the host's and its operations are the CPU's, but as on a GPU none takes a tensor
// that was left behind. One file of a program includes this.

#include <ATen/EmptyTensor.h>
#include <ATen/native/CPUFallback.h>
#include <ATen/ops/_reshape_alias_native.h>
#include <ATen/ops/as_strided_native.h>
#include <ATen/ops/from_blob.h>
#include <ATen/ops/view_native.h>
#include <c10/core/CPUAllocator.h>
#include <c10/core/impl/DeviceGuardImplInterface.h>
#include <torch/library.h>

#include <cstdint>
#include <cstdlib>

namespace muster::engine {

class DeviceForTest final : public c10::Allocator {
 public:
  static inline const at::Device kDevice{at::kPrivateUse1, 0};
  static DeviceForTest& get() {
    static DeviceForTest device;
    return device;
  }

  size_t largest_bytes = SIZE_MAX;  // A larger tensor does not fit.
  bool rounds = false;              // It keeps ten bits of what it is given, as TF32 does.

  c10::DataPtr allocate(size_t bytes) override {
    TORCH_CHECK_WITH(OutOfMemoryError, bytes <= largest_bytes, "the device is out of memory");
    void* data = std::malloc(bytes);
    return {data, data, &std::free, kDevice};
  }
  void copy_data(void* to, const void* from, size_t bytes) const override {
    default_copy_data(to, from, bytes);
  }

  static at::Tensor empty_strided(at::IntArrayRef sizes, at::IntArrayRef strides,
                                  std::optional<at::ScalarType> type, std::optional<at::Layout>,
                                  std::optional<at::Device>, std::optional<bool>) {
    return at::detail::empty_strided_generic(sizes, strides, &get(), kKeys,
                                             type.value_or(at::kFloat));
  }
  static at::Tensor empty(at::IntArrayRef sizes, std::optional<at::ScalarType> type,
                          std::optional<at::Layout>, std::optional<at::Device>, std::optional<bool>,
                          std::optional<at::MemoryFormat> format) {
    return at::detail::empty_generic(sizes, &get(), kKeys, type.value_or(at::kFloat), format);
  }
  static at::Tensor copy(const at::Tensor& from, const at::Tensor& to, bool /*non_blocking*/) {
    const bool is_rounded = get().rounds && from.is_cpu() && from.scalar_type() == at::kFloat;
    as_the_cpus(to).copy_(is_rounded ? from.to(at::kHalf) : as_the_cpus(from));
    return to;
  }
  static at::Tensor copy_and_resize(const at::Tensor& from, const at::Tensor& to) {
    if (to.sizes() != from.sizes()) {
      const at::Tensor fresh = empty(from.sizes(), to.scalar_type(), {}, {}, {}, {});
      to.unsafeGetTensorImpl()->set_storage_keep_dtype(fresh.storage());
      to.unsafeGetTensorImpl()->set_sizes_contiguous(from.sizes());
    }
    return copy(from, to, false);
  }
  static void compute(const c10::OperatorHandle& operation, torch::jit::Stack* stack) {
    for (const c10::IValue& given :
         torch::jit::last(*stack, operation.schema().arguments().size())) {
      given.visit([&](const c10::IValue& value) {
        const bool is_left = value.isTensor() && value.toTensor().defined() &&
                             value.toTensor().is_cpu() && value.toTensor().dim() > 0;
        TORCH_CHECK(!is_left, operation.schema().name(), " is given a tensor of the CPU's");
        return false;
      });
    }
    at::native::cpu_fallback(operation, stack);
  }

 private:
  static constexpr c10::DispatchKeySet kKeys{c10::DispatchKey::PrivateUse1};

  static at::Tensor as_the_cpus(const at::Tensor& tensor) {
    return at::from_blob(tensor.data_ptr(), tensor.sizes(), tensor.strides(),
                         tensor.options().device(at::kCPU));
  }
};

C10_REGISTER_GUARD_IMPL(PrivateUse1, c10::impl::NoOpDeviceGuardImpl<at::kPrivateUse1>)

TORCH_LIBRARY_IMPL(aten, PrivateUse1, library) {
  library.impl("empty.memory_format", &DeviceForTest::empty);
  library.impl("empty_strided", &DeviceForTest::empty_strided);
  library.impl("_copy_from", &DeviceForTest::copy);
  library.impl("_copy_from_and_resize", &DeviceForTest::copy_and_resize);
  library.impl("as_strided", &at::native::as_strided_tensorimpl);
  library.impl("view", &at::native::view);
  library.impl("_reshape_alias", &at::native::_reshape_alias);
}
TORCH_LIBRARY_IMPL(_, PrivateUse1, library) {
  library.fallback(torch::CppFunction::makeFromBoxedFunction<&DeviceForTest::compute>());
}

}  // namespace muster::engine
