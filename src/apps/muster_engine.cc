// muster-engine: says what a model is, and what its tokens are. To score it sets what the libraries
// of the engine read before any main, and becomes the program that has them, muster-engine-torch
// beside it. What the user has set, stays.
#include <signal.h>
#include <sys/prctl.h>
#include <unistd.h>

#include <cerrno>
#include <climits>
#include <cstdio>
#include <cstdlib>
#include <cstring>
#include <string>

#include "engine/program/command_line.h"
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
    // A GPU's products keep all bits of a float32.
    {"NVIDIA_TF32_OVERRIDE", "0"},
};

Status print_info(const CommandLine& command) {
  MUSTER_TRY(const Json info, describe_model(command.model));
  std::printf("%s\n", info.dump(2).c_str());
  if (std::fflush(stdout) == 0) return {};
  return fail(Code::kDisk, "what was printed could not be written");
}

int become_torch(char** argv) {
  for (const Variable& variable : kVariables) setenv(variable.name, variable.value, 0);
  char self[PATH_MAX] = {};
  if (readlink("/proc/self/exe", self, sizeof self - 1) < 0) {
    std::fprintf(stderr, "muster-engine: /proc/self/exe: %s\n", std::strerror(errno));
    return kNotThere;
  }
  const std::string program = std::string(self) + "-torch";
  execv(program.c_str(), argv);
  std::fprintf(stderr, "muster-engine: %s: %s\n", program.c_str(), std::strerror(errno));
  return kNotThere;
}

int run(int argc, char** argv) {
  const CommandLine command = parse_command_line(argc, argv);
  switch (command.what) {
    case CommandLine::What::kNothing:
      return command.exit_code;
    case CommandLine::What::kInfo:
      return finish(print_info, command);
    case CommandLine::What::kEncode:
      return finish(
          [](const CommandLine& its) { return encode_file(its.model, its.texts, its.output); },
          command);
    case CommandLine::What::kServe:
      // A worker that dies takes its engine along: from now on, since LibTorch takes long to come
      // up, and what the engine becomes keeps it.
      prctl(PR_SET_PDEATHSIG, SIGKILL);
      [[fallthrough]];
    default:
      return become_torch(argv);
  }
}

}  // namespace
}  // namespace muster::engine

int main(int argc, char** argv) { return muster::engine::run(argc, argv); }
