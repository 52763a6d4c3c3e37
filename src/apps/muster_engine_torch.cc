// muster-engine, as it is once its environment is set (muster_engine.cc): the language model, as a
// program of its own, so that a crash, an out-of-memory or a driver fault costs one restart.
#include <cstdio>
#include <cstdlib>

#include "engine/program/command_line.h"
#include "engine/program/requests_file.h"
#include "engine/program/serve.h"

namespace muster::engine {
namespace {

int run(int argc, char** argv) {
  const CommandLine command = parse_command_line(argc, argv);
  if (command.what == CommandLine::What::kScore) {
    return finish(
        [](const CommandLine& its) {
          return score_file(its.model, its.requests, its.output, its.threads);
        },
        command);
  }
  if (command.what != CommandLine::What::kServe) return command.exit_code;
  return finish([](const CommandLine& its) { return serve(its.fd); }, command);
}

}  // namespace
}  // namespace muster::engine

// Without taking LibTorch apart, which takes a quarter of a second.
int main(int argc, char** argv) {
  const int code = muster::engine::run(argc, argv);
  std::fflush(nullptr);
  std::_Exit(code);
}
