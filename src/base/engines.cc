#include "base/engines.h"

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

}  // namespace muster
