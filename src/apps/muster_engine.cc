// muster-engine: the one command for all engines. It contains the native engine, and becomes
// another engine's program for what the native engine cannot do.
#include <signal.h>
#include <sys/prctl.h>
#include <unistd.h>

#include <cerrno>
#include <cstdio>
#include <cstdlib>
#include <cstring>
#include <span>
#include <string>
#include <utility>

#include "base/engines.h"
#include "base/guarded.h"
#include "engine/model/self_check.h"
#include "engine/program/command_line.h"
#include "engine/program/engine_choice.h"
#include "engine/program/llama_environment.h"
#include "engine/program/loaded_model.h"
#include "engine/program/model_info.h"
#include "engine/program/requests_file.h"
#include "engine/program/serve.h"
#include "engine/program/texts_file.h"

namespace muster::engine {
namespace {

using What = CommandLine::What;

Status print_json(const Json& value) {
  std::printf("%s\n", value.dump(2).c_str());
  if (std::fflush(stdout) == 0) return {};
  return fail(Code::kDisk,
              "the output could not be written; check the disk or the pipe that receives it");
}

class Program {
 public:
  Program(CommandLine command, std::span<char*> arguments)
      : command_(std::move(command)), arguments_(arguments) {}

  Status run() const {
    if (command_.what == What::kSelfCheck) return print_self_check();
    // The engine dies with its worker. This survives exec.
    if (command_.what == What::kServe) prctl(PR_SET_PDEATHSIG, SIGKILL);
    MUSTER_TRY(const Path other, choose_engine(command_));
    if (!other.empty()) return become(other);
    switch (command_.what) {
      case What::kServe:
        return serve(command_.fd, load_for_worker);
      case What::kInfo:
        return print_info();
      case What::kEncode:
        return encode();
      default:
        return answer();
    }
  }

 private:
  // Returns only if it fails.
  Status become(const Path& program) const {
    if (program == find_llama_engine()) prepare_llama_environment();
    execv(program.c_str(), forwarded_arguments(command_, arguments_).data());
    return fail(Code::kDisk, program.string() + ": " + std::strerror(errno));
  }

  // No input may have been read yet, since a pipe cannot be read twice.
  Status fall_back(const Error& refusal) const {
    const Path other = fallback_engine(command_, refusal);
    return other.empty() ? fail(with_install_advice(command_, refusal)) : become(other);
  }

  static Status print_self_check() {
    MUSTER_TRY(const SelfCheck check, run_self_check());
    return print_json(
        {{"instruction_set", check.instruction_set}, {"numeric_class", check.numeric_class}});
  }

  Status print_info() const {
    const Result<Json> info = describe_model(command_.model, command_.kv_cache, command_.load);
    if (info) return print_json(*info);
    Status failure = fall_back(info.error());
    // `muster run` must tell a damaged model from an unsupported one, which share an exit code.
    if (std::getenv("MUSTER_ENGINE_REPORT_CODE") != nullptr) {
      std::printf("%s\n", std::string(to_string(info.error().code)).c_str());
    }
    return failure;
  }

  // The tokens come from the engine that would score the model.
  Status encode() const {
    const Error any_refusal{Code::kUnsupported, ""};
    if (!fallback_engine(command_, any_refusal).empty()) {
      const Result<Json> info = describe_model(command_.model, 0, command_.load);
      const Path other = info ? Path() : fallback_engine(command_, info.error());
      if (!other.empty()) return become(other);
    }
    const LoadOptions& given = command_.load;
    const Path directory = given.tokenizer.empty() ? Path(command_.model) : given.tokenizer;
    MUSTER_TRY(Tokenizer tokenizer, Tokenizer::load(directory, {}, given.add_bos_token));
    MUSTER_TRY(const std::string lines, encode_file(tokenizer, command_.texts));
    return write_output(command_.output, lines);
  }

  Status answer() const {
    const bool generates = command_.what == What::kGenerate;
    Result<LoadedModel> model = load_model(command_.model, {command_.kv_cache}, command_.load);
    if (!model) return fall_back(model.error());
    const auto config = generates ? generation_config(*model) : GenerationConfig();
    if (!config) return fall_back(config.error());
    MUSTER_TRY(auto items, generates ? read_generate_requests(command_.requests, *config)
                                     : read_score_requests(command_.requests));
    MUSTER_TRY(const std::string lines, answer_requests(*model, std::move(items), command_));
    MUSTER_TRY_STATUS(write_output(command_.output, lines));
    std::_Exit(0);  // Freeing the tokenizer and the cache takes longer than a small job.
  }

  Result<GenerationConfig> generation_config(const LoadedModel& model) const {
    const Status decodes = model.tokenizer.can_decode();
    if (!decodes) return fail(decodes.error().in(command_.model));
    return read_generation_config(command_.model);
  }

  CommandLine command_;
  std::span<char*> arguments_;
};

}  // namespace
}  // namespace muster::engine

int main(int argc, char** argv) {
  using namespace muster::engine;
  const CommandLine command = parse_command_line(argc, argv);
  if (command.what == CommandLine::What::kNothing) return command.exit_code;
  const Program program(command, {argv, static_cast<size_t>(argc)});
  return report(muster::guarded([&] { return program.run(); }));
}
