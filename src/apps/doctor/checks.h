#pragma once

#include <string>
#include <vector>

#include "apps/daemon/worker_options.h"
#include "base/file.h"

// The checks of `muster doctor`. None of them changes a file or uses a token up.
namespace muster::apps::doctor {

struct Check {
  enum class Outcome { kOk, kWarning, kFailed, kSkipped };
  std::string name;
  Outcome outcome = Outcome::kOk;
  std::string detail;  // What was found.
  std::string fix{};   // What to do; empty if nothing is needed.
};
using enum Check::Outcome;

// "address", "token" and "clock", in this order. Takes at most 30 seconds.
std::vector<Check> check_connection(const WorkerOptions& options, const Path& state_dir);

// "disk", "memory", "engines", "gpu", "files" and "gguf", in this order.
std::vector<Check> check_machine(const WorkerOptions& options, const Path& state_dir);

// The llama engine's backends, devices and confinement.
Check check_llama_engine(const WorkerOptions& options);

}  // namespace muster::apps::doctor
