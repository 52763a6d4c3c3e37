#include "apps/daemon/hardware.h"

#include <spdlog/spdlog.h>

#include <algorithm>
#include <fstream>
#include <string>
#include <vector>

#include "base/byte_size.h"
#include "base/printable.h"
#include "client/engine_info.h"
#include "engine/cores/gpus.h"
#include "engine/cores/usable_cores.h"
#include "engine/cores/usable_memory.h"
#include "wire/model/model_needs.h"
#include "wire/model/quantization_packages.h"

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

Result<std::vector<EngineSpec>> chosen_engines(const std::string& engine,
                                               const std::string& device) {
  const auto suits_device = [&](const EngineSpec& spec) {
    return spec.uses_gpus || device != "cuda";
  };
  if (const EngineSpec* named = find_engine(engine)) {
    if (!named->is_installed())
      return fail(Code::kUnsupported,
                  "the " + engine + " engine was not found; " + named->local_advice());
    if (suits_device(*named)) return std::vector{*named};
    return fail(Code::kInvalidArgument, std::string("--device cuda needs the ") +
                                            kFallbackEngine.name + " engine; remove --engine " +
                                            engine);
  }
  std::vector<EngineSpec> engines;
  for (const EngineSpec& spec : kEngines) {
    if (!spec.is_for_generation && spec.is_installed() && suits_device(spec))
      engines.push_back(spec);
  }
  if (engines.empty()) engines.push_back(kNativeEngine);  // It reports what is missing.
  return engines;
}

uint64_t usable_gpu_memory(bool has_gpu_engine, const std::string& device) {
  const auto gpus = engine::find_gpus();
  if (gpus && has_gpu_engine) {
    spdlog::info("computing on {} x {} ({} in total)", gpus->count, gpus->name,
                 format_bytes(gpus->memory_bytes));
    return gpus->memory_bytes;
  }
  if (gpus) {
    spdlog::warn("{} is not used: it needs the {} engine; {}", gpus->name, kFallbackEngine.name,
                 kFallbackEngine.local_advice());
  } else if (device == "cuda" || gpus.error().code != Code::kNotFound) {
    spdlog::warn("no GPU is used: {}", gpus.error().message);
  }
  return 0;
}

}  // namespace

pb::Hardware this_hardware() {
  pb::Hardware hardware;
  hardware.set_cores(static_cast<uint32_t>(engine::usable_cores()));
  hardware.set_memory_bytes(engine::usable_memory());
  hardware.set_cpu(processor());
  return hardware;
}

Result<pb::Abilities> this_abilities(const std::string& engine, const std::string& device,
                                     uint64_t memory_limit) {
  MUSTER_TRY(const auto engines, chosen_engines(engine, device));
  pb::Abilities abilities;
  const uint64_t usable = engine::usable_memory();
  abilities.set_memory_bytes(
      memory_limit > 0 && (usable == 0 || memory_limit < usable) ? memory_limit : usable);
  const bool has_gpu_engine = std::ranges::any_of(engines, &EngineSpec::uses_gpus);
  if (device != "cpu" && (has_gpu_engine || find_engine(engine) == nullptr)) {
    abilities.set_gpu_memory_bytes(usable_gpu_memory(has_gpu_engine, device));
  }
  for (const EngineSpec& spec : engines) {
    pb::Engine& offer = wire::add_engine(spec, abilities);
    if (spec.is_native()) continue;
    const auto packages =
        client::installed_packages(spec.find_program(), wire::quantization_packages());
    offer.mutable_packages()->Assign(packages.begin(), packages.end());
  }
  return abilities;
}

}  // namespace muster::apps
