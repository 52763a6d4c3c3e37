#pragma once

#include <span>
#include <vector>

#include "base/file.h"
#include "base/result.h"
#include "engine/program/command_line.h"

namespace muster::engine {

// The program that runs the command instead of the native engine, or an empty path if the native
// engine runs it. With --engine auto, the transformers engine is chosen for a GPU, a 16-bit dtype
// or a flag that the native engine lacks. This does not read the model.
//
// Fails when the command needs the transformers engine and that is excluded or not installed.
Result<Path> choose_engine(const CommandLine& command);

// The program to try after the native engine has refused the model, or an empty path.
Path fallback_engine(const CommandLine& command, const Error& refusal);

// Adds how to get the transformers engine, if that is missing and may read the model.
Error with_install_advice(const CommandLine& command, Error refusal);

// The arguments for execv, without the flags that the engine lacks. Prints a note for each of
// those.
std::vector<char*> forwarded_arguments(const CommandLine& command, std::span<char*> arguments);

}  // namespace muster::engine
