#include "engine/program/gpu.h"

#include <dlfcn.h>

#include <array>

namespace muster::engine {
namespace {

// Of CUDA's driver API.
constexpr int kSuccess = 0, kOnlyAStub = 34, kNoDevice = 100;
constexpr int kLeastVersion = 13'000;  // What LibTorch was built for: 1,000 x major + 10 x minor.

// A function of the driver; one that it lacks has failed.
template <typename... Arguments>
int call(void* driver, const char* name, Arguments... arguments) {
  auto* function = reinterpret_cast<int (*)(Arguments...)>(dlsym(driver, name));
  return function == nullptr ? -1 : function(arguments...);
}

Result<std::string> first_gpu(void* driver) {
  const int begun = call(driver, "cuInit", 0u);
  if (begun == kNoDevice || begun == kOnlyAStub) {
    return fail(Code::kNotFound, "NVIDIA's driver shows no GPU: see nvidia-smi");
  }
  int device = 0;
  std::array<char, 100> name{};
  if (begun != kSuccess || call(driver, "cuDeviceGet", &device, 0) != kSuccess ||
      call(driver, "cuDeviceGetName", name.data(), int{name.size() - 1}, device) != kSuccess) {
    return fail(Code::kFailed, "NVIDIA's driver does not work (cuInit: " + std::to_string(begun) +
                                   "): see nvidia-smi");
  }
  return std::string(name.data());
}

}  // namespace

Result<std::string> open_gpu() {
  void* driver = dlopen("libcuda.so.1", RTLD_NOW);
  if (driver == nullptr) {
    return fail(Code::kNotFound,
                "there is no driver of NVIDIA's (libcuda.so.1); a container gets it by --gpus=all");
  }
  MUSTER_TRY(std::string name, first_gpu(driver));
  int version = 0;
  if (call(driver, "cuDriverGetVersion", &version) != kSuccess || version < kLeastVersion) {
    return fail(Code::kFailed, name + " has a driver for CUDA " + std::to_string(version / 1000) +
                                   ": install one for CUDA 13, which is 580 or newer");
  }
  // It lies beside libtorch_cpu.so, and tells that of its operations when it is loaded.
  if (dlopen("libtorch_cuda.so", RTLD_NOW) == nullptr) {
    return fail(Code::kFailed, name + " wants libraries that this muster is without (" + dlerror() +
                                   "): build its image with --build-arg CUDA=1, or run "
                                   "./dev setup cuda");
  }
  return name;
}

}  // namespace muster::engine
