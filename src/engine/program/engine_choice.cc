#include "engine/program/engine_choice.h"

#include <cstdio>
#include <string_view>

#include "base/cause.h"
#include "base/disk/gguf_magic.h"
#include "base/engines.h"
#include "base/printable.h"
#include "engine/cores/gpus.h"

namespace muster::engine {
namespace {

using What = CommandLine::What;

void print_note(const std::string& text) {
  std::fprintf(stderr, "muster-engine: %s\n", printable(text, 1000).c_str());
}

// The part of the command that only the transformers engine supports; empty if there is none.
std::string transformers_feature(const CommandLine& command) {
  if (!command.options.empty()) return "--" + command.options.begin()->first;
  if (command.device == Device::kCuda) return "--device cuda";
  if (command.dtype != "auto" && command.dtype != "float32") return "--dtype " + command.dtype;
  return "";
}

bool asks_for_llama(const CommandLine& command) {
  if (command.engine != "auto") return command.engine == "llama";
  std::error_code error;
  return command.dtype == "packed" || has_gguf_magic(command.model) ||
         (command.model.ends_with(".gguf") && !std::filesystem::is_directory(command.model, error));
}

// Whether to compute on a GPU. With --device cuda, a missing or broken GPU is an error.
Result<bool> uses_gpu(const CommandLine& command) {
  const bool computes = command.what == What::kScore || command.what == What::kGenerate;
  if (!computes || command.device == Device::kCpu) return false;
  if (command.device == Device::kCuda && has_amd_driver()) return true;
  const auto gpus = find_gpus();
  if (!gpus && command.device == Device::kCuda) {
    return fail(Code::kFailed, "no GPU to compute on: " + gpus.error().message);
  }
  if (!gpus && gpus.error().code != Code::kNotFound) {
    print_note("computing on the CPU: " + gpus.error().message);
  }
  if (gpus && command.device == Device::kAuto && command.engine == "auto" &&
      find_transformers_engine().empty()) {
    print_note("computing on the CPU: " + gpus->name + " needs the transformers engine; " +
               transformers_engine_advice());
  }
  return gpus.has_value();
}

Path allowed_transformers_engine(const CommandLine& command) {
  return command.engine == "native" ? Path() : find_transformers_engine();
}

}  // namespace

Result<Path> choose_engine(const CommandLine& command) {
  // llama.cpp finds its own GPUs, of any maker.
  const bool is_llama = asks_for_llama(command);
  MUSTER_TRY(const bool on_gpu, is_llama ? Result<bool>(false) : uses_gpu(command));
  const std::string name = is_llama ? "llama" : command.engine;
  if (const EngineSpec* named = find_engine(name); named != nullptr && !named->is_native()) {
    Path program = named->find_program();
    if (!program.empty()) return program;
    return fail(command.device == Device::kCuda ? Code::kFailed : Code::kUnsupported,
                (name == command.engine ? "--engine " + name : command.model) + " needs the " +
                    name + " engine; " + named->local_advice());
  }
  if (const std::string feature = transformers_feature(command); !feature.empty()) {
    Path program = allowed_transformers_engine(command);
    if (!program.empty()) return program;
    const Code code = command.device == Device::kCuda ? Code::kFailed : Code::kUnsupported;
    return fail(code, feature + " needs the transformers engine; " +
                          (command.engine == "native" ? "remove --engine native"
                                                      : transformers_engine_advice()));
  }
  return on_gpu ? allowed_transformers_engine(command) : Path();
}

// Damaged files and missing folders are errors for either engine.
Path fallback_engine(const CommandLine& command, const Error& refusal) {
  const Path config = Path(command.model) / "config.json";
  if (std::error_code error; !std::filesystem::exists(config, error)) return {};
  // Python writes Infinity and NaN into some configurations, which is not valid JSON.
  const bool may_help = refusal.cause == Cause::kUnreadableConfig ||
                        refusal.code == Code::kUnsupported || refusal.code == Code::kNotFound;
  return may_help ? allowed_transformers_engine(command) : Path();
}

Error with_install_advice(const CommandLine& command, Error refusal) {
  if (refusal.code == Code::kUnsupported && command.engine == "auto" &&
      find_transformers_engine().empty()) {
    refusal.message.append("; the transformers engine may run this model: ")
        .append(transformers_engine_advice());
  }
  return refusal;
}

std::vector<char*> forwarded_arguments(const CommandLine& command, std::span<char*> arguments) {
  std::vector<char*> kept;
  for (size_t i = 0; i < arguments.size(); ++i) {
    const std::string_view argument = arguments[i];
    const std::string flag(argument.substr(0, argument.find('=')));
    // The environment has selected the card of --device cuda:N.
    if (flag == "--device" || (i > 0 && std::string_view(arguments[i - 1]) == "--device")) {
      if (const size_t colon = argument.find(':'); colon != std::string_view::npos)
        arguments[i][colon] = '\0';
    }
    if (asks_for_llama(command) || (flag != "--kv_cache" && flag != "--stats")) {
      kept.push_back(arguments[i]);
      continue;
    }
    print_note(flag + " has no effect on the transformers engine");
    if (argument == "--kv_cache") ++i;
  }
  kept.push_back(nullptr);
  return kept;
}

}  // namespace muster::engine
