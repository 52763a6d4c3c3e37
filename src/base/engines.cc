#include "base/engines.h"

#include <system_error>

#include "base/llama_library.h"
#include "base/python_program.h"

namespace muster {
namespace {

constexpr PythonProgram kVllmProgram{"muster-engine-vllm", "MUSTER_VLLM_ENGINE", "vllm"};

FoundProgram search_for_engine() {
  return find_python_program(
      {"muster-engine-transformers", "MUSTER_TRANSFORMERS_ENGINE", "transformers"});
}

}  // namespace

std::filesystem::path find_transformers_engine() { return search_for_engine().program; }

std::string transformers_engine_conflict() { return search_for_engine().conflict; }

std::string transformers_engine_advice() {
  const std::string conflict = transformers_engine_conflict();
  return conflict.empty() ? kInstallTransformersEngine : conflict;
}

std::filesystem::path find_vllm_engine() { return find_python_program(kVllmProgram).program; }

std::string vllm_engine_advice() {
  const std::string conflict = find_python_program(kVllmProgram).conflict;
  return conflict.empty() ? kInstallVllmEngine : conflict;
}

std::filesystem::path find_llama_engine() {
  std::error_code error;
  std::filesystem::path program =
      std::filesystem::read_symlink("/proc/self/exe", error).parent_path() / "muster-engine-llama";
  if (error || !std::filesystem::exists(program, error) || find_llama_library().empty()) return {};
  return program;
}

std::string llama_engine_advice() {
  if (find_llama_library().empty()) return llama_library_advice();
  if (!find_llama_engine().empty()) return "install " + std::string(kLlamaRequirement) + " again";
  return "this build of muster lacks muster-engine-llama; install a package, or run './dev build'";
}

std::vector<std::string> llama_gpu_backends() {
  const std::filesystem::path folder = find_llama_library();
  std::vector<std::string> backends;
  for (const char* name : {"cuda", "hip", "sycl", "vulkan"}) {
    const std::string file = std::string("libggml-") + name + ".so";
    if (std::error_code error; !folder.empty() && std::filesystem::exists(folder / file, error))
      backends.emplace_back(name);
  }
  return backends;
}

}  // namespace muster
