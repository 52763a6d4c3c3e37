#pragma once

#include <optional>
#include <string_view>

namespace muster::engine {

// Where a model is to compute. kAuto: on a GPU that can do it, else on the CPU.
enum class Device { kAuto, kCpu, kCuda };

// Of --device: auto, cpu or cuda.
inline std::optional<Device> to_device(std::string_view word) {
  if (word == "auto") return Device::kAuto;
  if (word == "cpu") return Device::kCpu;
  if (word == "cuda") return Device::kCuda;
  return {};
}

}  // namespace muster::engine
