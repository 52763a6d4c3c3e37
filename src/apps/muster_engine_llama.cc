// muster-engine-llama: runs GGUF files on llama.cpp, with the commands of muster-engine.
#include <signal.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cerrno>
#include <cstdio>
#include <cstdlib>
#include <cstring>
#include <string>
#include <utility>

#include "base/guarded.h"
#include "base/llama_library.h"
#include "base/model_options.h"
#include "engine/llama/card_check.h"
#include "engine/llama/llama_model.h"
#include "engine/program/command_line.h"
#include "engine/program/requests_file.h"
#include "engine/program/serve.h"
#include "engine/program/texts_file.h"

namespace muster::engine::llama {
namespace {

using What = CommandLine::What;

Result<std::unique_ptr<EngineModel>> load_for_worker(const Json& message,
                                                     const CacheBounds& bounds) {
  MUSTER_TRY(auto model, LlamaModel::open(message));
  MUSTER_TRY_STATUS(model->load(bounds));
  return std::unique_ptr<EngineModel>(std::move(model));
}

// The flags as a `load` message.
Result<Json> load_options(const CommandLine& command) {
  Json options = {{"model", command.model}, {"dtype", command.dtype}};
  if (command.device != Device::kAuto)
    options["device"] = command.device == Device::kCpu ? "cpu" : "cuda";
  if (command.what == What::kInfo || command.what == What::kEncode) options["device"] = "cpu";
  const LoadOptions& load = command.load;
  if (!load.tokenizer.empty()) options["tokenizer"] = load.tokenizer.string();
  if (load.max_length > 0) options["max_length"] = static_cast<uint64_t>(load.max_length);
  if (load.add_bos_token.has_value()) options["add_bos_token"] = *load.add_bos_token;
  for (const ModelOption& option : kModelOptions) {
    const auto given = command.options.find(option.name);
    if (given == command.options.end()) continue;
    Json& value = options[option.name] = given->second;
    if (option.type != ModelOption::Type::kNumber) continue;
    value = parse_json(given->second, 100).value_or(Json());
    if (!value.is_number_unsigned() || value > INT32_MAX)
      return fail(Code::kInvalidArgument, "--" + given->first + ": " + option.advice);
  }
  return options;
}

Result<std::string> compute_output(const CommandLine& command) {
  MUSTER_TRY(const Json options, load_options(command));
  const bool encodes = command.what == What::kEncode;
  MUSTER_TRY(const auto model,
             LlamaModel::open(options, encodes ? command.texts : command.requests));
  if (encodes || command.what == What::kInfo) {
    MUSTER_TRY_STATUS(model->load_without_weights());
    if (encodes) return encode_file(model->codec(), command.texts);
    return model->describe().map([](const Json& info) { return info.dump(2) + "\n"; });
  }
  MUSTER_TRY_STATUS(model->load({command.kv_cache}));
  auto items = command.what == What::kScore
                   ? read_score_requests(command.requests)
                   : read_generate_requests(command.requests, {model->codec().end_tokens()});
  if (!items) return fail(items.error());
  return answer_requests(*model, *std::move(items), command);
}

Status print_to(std::FILE* file, const std::string& text) {
  if (std::fwrite(text.data(), 1, text.size(), file) == text.size() && std::fflush(file) == 0)
    return {};
  return fail(Code::kDisk,
              "the output could not be written; check the disk or the pipe that receives it");
}

// `muster run` must tell a damaged model from an unsupported one, which share an exit code.
int report_with_code(const Status& status) {
  if (!status && std::getenv("MUSTER_ENGINE_REPORT_CODE") != nullptr) {
    (void)print_to(stdout, std::string(to_string(status.error().code)) + "\n");
  }
  return report(status);
}

// A confined child computes the output, and this process writes the file or reports a crash.
int run_in_child(const CommandLine& command) {
  const int buffer = ::memfd_create("output", 0);
  ::signal(SIGCHLD, SIG_DFL);
  const pid_t child = buffer < 0 ? -1 : ::fork();
  if (child == 0) {
    ::prctl(PR_SET_PDEATHSIG, SIGKILL);
    std::FILE* file = command.what == What::kInfo ? stdout : ::fdopen(buffer, "w");
    const auto output = guarded([&] { return compute_output(command); });
    std::_Exit(report_with_code(output ? print_to(file, *output) : fail(output.error())));
  }
  int status = 0;
  if (child < 0 || ::waitpid(child, &status, 0) < 0)
    return report(fail(Code::kFailed, std::strerror(errno)));
  if (WIFSIGNALED(status)) {
    const char* cause = WTERMSIG(status) == SIGKILL  ? "the memory may have run out"
                        : WTERMSIG(status) == SIGILL ? kOtherProcessorAdvice
                                                     : "the file may be corrupt";
    return report_with_code(fail(Code::kFailed, command.model + ": llama.cpp crashed (" +
                                                    ::strsignal(WTERMSIG(status)) + "); " + cause));
  }
  if (status != 0 || command.what == What::kInfo) return WEXITSTATUS(status);
  const auto output = read_file("/proc/self/fd/" + std::to_string(buffer), size_t{1} << 40);
  return report(output ? write_output(command.output, *output) : fail(output.error()));
}

int run(int argc, char** argv) {
  if (argc == 2 && std::string(argv[1]) == "cards") {
    return report(guarded([] { return print_to(stdout, describe_cards().dump() + "\n"); }));
  }
  if (argc == 2 && std::string(argv[1]) == "check-card") return report(guarded(check_cards));
  const CommandLine command = parse_command_line(argc, argv);
  if (command.what == What::kNothing) return command.exit_code;
  if (command.what != What::kServe) return run_in_child(command);
  ::prctl(PR_SET_PDEATHSIG, SIGKILL);
  return report(guarded([&] { return serve(command.fd, load_for_worker); }));
}

}  // namespace
}  // namespace muster::engine::llama

int main(int argc, char** argv) { return muster::engine::llama::run(argc, argv); }
