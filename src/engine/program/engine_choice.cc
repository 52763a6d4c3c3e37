#include "engine/program/engine_choice.h"

#include <cstdio>
#include <fstream>

#include "base/json.h"
#include "base/printable.h"
#include "base/transformers_engine.h"
#include "engine/cores/gpus.h"
#include "engine/program/model_info.h"

namespace muster::engine {
namespace {

using What = CommandLine::What;

void print_note(const std::string& text) {
  std::fprintf(stderr, "muster-engine: %s\n", printable(text, 1000).c_str());
}

// A pipe cannot be read twice, so it is not examined.
bool has_rolling_requests(const Path& requests) {
  std::error_code error;
  if (!std::filesystem::is_regular_file(requests, error)) return false;
  std::ifstream file(requests);
  for (std::string line; std::getline(file, line);) {
    if (line.find("\"text\"") == std::string::npos) continue;
    const auto request = parse_json(line, line.size());
    if (request && request->contains("text") && !request->contains("context")) return true;
  }
  return false;
}

// The part of the command that only the transformers engine supports; empty if there is none.
std::string transformers_feature(const CommandLine& command) {
  if (command.engine == "transformers") return "--engine transformers";
  if (command.what == What::kGenerate) return "generate";
  if (!command.transformers_flag.empty()) return command.transformers_flag;
  if (command.device == Device::kCuda) return "--device cuda";
  if (command.dtype != "auto" && command.dtype != "float32") return "--dtype " + command.dtype;
  if (command.what == What::kScore && has_rolling_requests(command.requests)) {
    return "a {\"text\": ...} request";
  }
  return "";
}

// Whether to compute on a GPU. With --device cuda, a missing or broken GPU is an error.
Result<bool> uses_gpu(const CommandLine& command, bool has_transformers) {
  const bool computes = command.what == What::kScore || command.what == What::kGenerate;
  if (!computes || command.device == Device::kCpu) return false;
  const auto gpus = find_gpus();
  if (!gpus && command.device == Device::kCuda) {
    return fail(Code::kFailed, "no GPU to compute on: " + gpus.error().message);
  }
  if (!gpus && gpus.error().code != Code::kNotFound) {
    print_note("computing on the CPU: " + gpus.error().message);
  }
  if (gpus && !has_transformers && command.device == Device::kAuto && command.engine == "auto") {
    print_note("computing on the CPU: " + gpus->name + " needs the transformers engine; " +
               kInstallTransformersEngine);
  }
  return gpus.has_value();
}

// Damaged files and missing folders are errors for either engine, so they are left to the native
// engine to report.
bool is_beyond_native(const Path& model) {
  std::error_code error;
  if (!std::filesystem::exists(model / "config.json", error)) return false;
  const auto info = describe_model(model);
  if (info) return false;
  // Python writes Infinity and NaN into some configurations, which is not valid JSON.
  const bool is_config = info.error().message.starts_with((model / "config.json").string());
  return is_config || info.error().code == Code::kUnsupported ||
         info.error().code == Code::kNotFound;
}

}  // namespace

Result<Path> choose_engine(const CommandLine& command) {
  Path program = command.engine == "native" ? Path() : find_transformers_engine();
  MUSTER_TRY(const bool on_gpu, uses_gpu(command, !program.empty()));
  if (const std::string feature = transformers_feature(command); !feature.empty()) {
    if (!program.empty()) return program;
    const Code code = command.device == Device::kCuda ? Code::kFailed : Code::kUnsupported;
    return fail(code, feature + " needs the transformers engine; " +
                          (command.engine == "native" ? "remove --engine native"
                                                      : kInstallTransformersEngine));
  }
  if (program.empty() || command.what == What::kServe) return Path();
  return on_gpu || is_beyond_native(command.model) ? program : Path();
}

}  // namespace muster::engine
