// muster-engine: the one command for both engines. It describes and tokenizes the native engine's
// models itself. To compute, it becomes either muster-engine-transformers or muster-engine-torch,
// after setting the variables that LibTorch reads before main(). Variables that the user set stay.
#include <signal.h>
#include <sys/prctl.h>
#include <unistd.h>

#include <cerrno>
#include <climits>
#include <cstdio>
#include <cstdlib>
#include <cstring>
#include <string>

#include "base/guarded.h"
#include "engine/program/command_line.h"
#include "engine/program/engine_choice.h"
#include "engine/program/model_info.h"
#include "engine/program/texts_file.h"

namespace muster::engine {
namespace {

constexpr int kNotThere = 74;

struct Variable {
  const char *name, *value;
};

constexpr Variable kVariables[] = {
    // MKL picks its code path by the shape of a product unless told to stay on one.
    {"MKL_CBWR", "AVX2"},
    // A thread that waits at a barrier gives its core away: the one it waits for may have none,
    // where others work on this machine too.
    {"OMP_WAIT_POLICY", "passive"},
    {"GOMP_SPINCOUNT", "0"},
};

Status print_info(const CommandLine& command) {
  const Result<Json> info = describe_model(command.model);
  // `muster run` must tell a damaged model from an unsupported one, which share an exit code.
  if (!info && std::getenv("MUSTER_ENGINE_REPORT_CODE") != nullptr) {
    std::printf("%s\n", std::string(to_string(info.error().code)).c_str());
  }
  if (!info) return fail(info.error());
  std::printf("%s\n", info->dump(2).c_str());
  if (std::fflush(stdout) == 0) return {};
  return fail(Code::kDisk, "what was printed could not be written");
}

int become(const std::string& program, char** argv) {
  execv(program.c_str(), argv);
  std::fprintf(stderr, "muster-engine: %s: %s\n", program.c_str(), std::strerror(errno));
  return kNotThere;
}

int become_torch(char** argv) {
  for (const Variable& variable : kVariables) setenv(variable.name, variable.value, 0);
  char self[PATH_MAX] = {};
  if (readlink("/proc/self/exe", self, sizeof self - 1) < 0) {
    std::fprintf(stderr, "muster-engine: /proc/self/exe: %s\n", std::strerror(errno));
    return kNotThere;
  }
  return become(std::string(self) + "-torch", argv);
}

int run(int argc, char** argv) {
  const CommandLine command = parse_command_line(argc, argv);
  if (command.what == CommandLine::What::kNothing) return command.exit_code;
  // The engine dies with its worker. This is set early, since either engine is slow to start, and
  // it survives exec.
  if (command.what == CommandLine::What::kServe) prctl(PR_SET_PDEATHSIG, SIGKILL);
  const auto other = guarded([&] { return choose_engine(command); });
  if (!other) {
    std::fprintf(stderr, "muster-engine: %s\n", other.error().message.c_str());
    return exit_code(other.error().code);
  }
  if (!other->empty()) return become(other->string(), argv);
  switch (command.what) {
    case CommandLine::What::kInfo:
      return finish(print_info, command);
    case CommandLine::What::kEncode:
      return finish(
          [](const CommandLine& its) { return encode_file(its.model, its.texts, its.output); },
          command);
    default:
      return become_torch(argv);
  }
}

}  // namespace
}  // namespace muster::engine

int main(int argc, char** argv) { return muster::engine::run(argc, argv); }
