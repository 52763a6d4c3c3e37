#pragma once

#include <string>

#include "base/file.h"
#include "base/result.h"
#include "engine/program/device.h"

namespace muster::engine {

// What muster-engine was told to do. muster_engine.cc does what needs no LibTorch, which takes half
// a second to load, and passes anything else with the same arguments to the chosen engine's
// program.
struct CommandLine {
  enum class What { kNothing, kScore, kGenerate, kInfo, kEncode, kServe };
  What what = What::kNothing;  // kNothing: help or a usage error was printed.
  int exit_code = 0;           // For kNothing.
  std::string model, requests, texts, output;
  std::string engine = "auto", dtype = "auto";
  std::string transformers_flag;  // A flag that was given and that only that engine has; or empty.
  Device device = Device::kAuto;
  int threads = 0, fd = -1;
};

CommandLine parse_command_line(int argc, char** argv);

// The program's exit code; what failed is said on stderr. A model with a file that memory cannot
// hold does not take the error's words with it.
int finish(Status (*work)(const CommandLine&), const CommandLine& command);

}  // namespace muster::engine
