#pragma once

#include <cstdint>
#include <map>
#include <string>

#include "base/file.h"
#include "base/result.h"
#include "engine/program/device.h"
#include "engine/program/load_options.h"

namespace muster::engine {

// The parsed arguments of muster-engine.
struct CommandLine {
  enum class What { kNothing, kScore, kGenerate, kInfo, kEncode, kServe, kSelfCheck };
  What what = What::kNothing;  // kNothing: help or a usage error was printed.
  int exit_code = 0;           // For kNothing.
  std::string model, requests, texts, output;
  LoadOptions load;
  std::string engine = "auto", dtype = "auto";
  std::map<std::string, std::string>
      options;  // The given model options that the native engine lacks.
  Device device = Device::kAuto;
  int threads = 0, fd = -1;
  int64_t kv_cache = 0;  // In bytes. 0: the default.
  bool prints_stats = false;
};

CommandLine parse_command_line(int argc, char** argv);

// Prints a failure on stderr. Returns the program's exit code.
int report(const Status& status);

}  // namespace muster::engine
