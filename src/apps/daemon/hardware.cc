#include "apps/daemon/hardware.h"

#include <fstream>
#include <string>

#include "base/disk/file_system.h"
#include "base/printable.h"
#include "engine/cores/usable_cores.h"
#include "engine/cores/usable_memory.h"

namespace muster::apps {
namespace {

constexpr size_t kMostName = 60;

// "model name : AMD EPYC 7B13"; empty where the kernel does not say.
std::string processor() {
  std::ifstream file("/proc/cpuinfo");
  for (std::string line; std::getline(file, line);) {
    if (!line.starts_with("model name")) continue;
    const size_t colon = line.find(": ");
    return colon == std::string::npos ? "" : printable(line.substr(colon + 2), kMostName);
  }
  return "";
}

}  // namespace

pb::Hardware this_hardware() {
  pb::Hardware hardware;
  hardware.set_cores(static_cast<uint32_t>(engine::usable_cores()));
  hardware.set_memory_bytes(engine::usable_memory());
  hardware.set_cpu(processor());
  hardware.set_host(printable(host_name(), kMostName));
  return hardware;
}

}  // namespace muster::apps
