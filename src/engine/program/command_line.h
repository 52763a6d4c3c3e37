#pragma once

#include <string>

#include "base/file.h"
#include "base/result.h"
#include "engine/program/device.h"

namespace muster::engine {

// What muster-engine was told to do. The program is two: muster_engine.cc does what needs no
// LibTorch, since that takes half a second to come up, and hands the rest on as it was said.
struct CommandLine {
  enum class What { kNothing, kScore, kInfo, kEncode, kServe };
  What what = What::kNothing;  // Help was asked for, or it was not understood: that was said.
  int exit_code = 0;           // Of those.
  std::string model, requests, texts, output;
  Device device = Device::kAuto;
  int threads = 0, fd = -1;
};

CommandLine parse_command_line(int argc, char** argv);

// The program's exit code; what failed is said on stderr. A model with a file that memory cannot
// hold does not take the error's words with it.
int finish(Status (*work)(const CommandLine&), const CommandLine& command);

}  // namespace muster::engine
