#pragma once

#include <cstdint>
#include <filesystem>
#include <string>
#include <string_view>
#include <vector>

namespace muster {

// The end of a message about another machine that lacks the transformers engine.
inline constexpr char kInstallTransformersEngine[] =
    "install it with './dev install --extras transformers', or with the wheel's extra "
    "[transformers]";

// The program muster-engine-transformers, or an empty path if it is not installed.
std::filesystem::path find_transformers_engine();

// "it does not work with torch 2.4.1; run: pip install ...", if the engine was not found because of
// such versions. Otherwise empty.
std::string transformers_engine_conflict();

// The end of a message about this machine's missing engine: that conflict, or how to install it.
std::string transformers_engine_advice();

inline constexpr char kInstallImages[] =
    "install it with './dev install --extras images', or with the wheel's extra [images]";

inline constexpr char kInstallVllmEngine[] =
    "install it with './dev install --extras vllm', or with the wheel's extra [vllm]";
std::filesystem::path find_vllm_engine();
std::string vllm_engine_advice();

inline constexpr char kInstallLlamaEngine[] =
    "install it with './dev install --extras gguf', or with the wheel's extra [gguf]";
// The program muster-engine-llama, or an empty path if it or llama.cpp's library is missing.
std::filesystem::path find_llama_engine();
std::string llama_engine_advice();
// The GPU backends that are installed beside that library, such as "vulkan". It loads nothing.
std::vector<std::string> llama_gpu_backends();

// The dtype of a job in which llama.cpp computes with the weights as a GGUF file stores them.
inline constexpr char kPackedDtype[] = "packed";

// A program that runs models for a worker. CONTRIBUTING.md shows how to add one.
struct EngineSpec {
  const char* name;  // For --engine and pb::Engine.
  // Its program, or an empty path if it is not installed. Null for muster-engine itself.
  std::filesystem::path (*find_program)() = nullptr;
  const char* install_advice = "";          // For any machine.
  std::string (*local_advice)() = nullptr;  // For this one; it may name a conflict of versions.
  bool uses_gpus = false;
  bool maps_files = false;     // As in pb::Engine.
  uint64_t working_bytes = 0;  // As in pb::Engine.
  // It reads only safetensors, runs on a CPU only if --engine names it, and is the last choice for
  // a job that does not generate.
  bool is_for_generation = false;
  const char* packed_methods = "";  // As in pb::Engine, separated by spaces.
  bool runs_packed = false;         // It runs the jobs with kPackedDtype, and no others.
  // How long a load may neither read nor allocate. Compiling kernels can take many minutes.
  int max_load_stall_minutes = 30;

  [[nodiscard]] bool is_native() const { return find_program == nullptr; }
  [[nodiscard]] bool is_installed() const { return is_native() || !find_program().empty(); }
};

// In the order in which a worker tries them. The last one reads the most models.
inline constexpr EngineSpec kEngines[] = {
    {.name = "native", .maps_files = true, .working_bytes = uint64_t{512} << 20},
    {.name = "llama",
     .find_program = find_llama_engine,
     .install_advice = kInstallLlamaEngine,
     .local_advice = llama_engine_advice,
     .uses_gpus = true,
     .maps_files = true,
     .working_bytes = 1'500'000'000,
     .runs_packed = true,
     .max_load_stall_minutes = 5},
    {.name = "vllm",
     .find_program = find_vllm_engine,
     .install_advice = kInstallVllmEngine,
     .local_advice = vllm_engine_advice,
     .uses_gpus = true,
     .working_bytes = 1'000'000'000,
     .is_for_generation = true,
     .packed_methods = "awq compressed-tensors fp8 gptq modelopt mxfp4"},
    {.name = "transformers",
     .find_program = find_transformers_engine,
     .install_advice = kInstallTransformersEngine,
     .local_advice = transformers_engine_advice,
     .uses_gpus = true,
     .working_bytes = 1'000'000'000},
};
inline constexpr const EngineSpec& kNativeEngine = kEngines[0];
inline constexpr const EngineSpec& kLlamaEngine = kEngines[1];
inline constexpr const EngineSpec& kFallbackEngine = kEngines[std::size(kEngines) - 1];

// Null for "auto" and for an engine of a later release.
inline const EngineSpec* find_engine(std::string_view name) {
  for (const EngineSpec& engine : kEngines) {
    if (engine.name == name) return &engine;
  }
  return nullptr;
}

// The values of --engine.
inline std::vector<std::string> engine_choices() {
  std::vector<std::string> names = {"auto"};
  for (const EngineSpec& engine : kEngines) names.emplace_back(engine.name);
  return names;
}

}  // namespace muster
