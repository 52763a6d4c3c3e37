#pragma once

#include <string>
#include <vector>

#include "cli/jobs/run_plan.h"

namespace muster::cli {

struct PluginCommand {
  std::string text;                  // Quoted for a POSIX shell.
  std::vector<std::string> omitted;  // Every given flag that `text` lacks, and a Hub token.
};

// The `lm_eval --model muster ...` command that does what these flags of `muster run` ask for.
// lm-eval takes one model, so a sweep becomes a loop.
PluginCommand plugin_command(const RunFlags& flags);

// The `muster run --local` command that asks the same of a served model's files.
std::string files_command(const RunFlags& flags);

// The error, followed by that command as the remedy.
Error with_plugin_advice(Error error, const PluginCommand& command);

}  // namespace muster::cli
