#pragma once

#include "base/file.h"
#include "base/result.h"
#include "engine/program/command_line.h"

namespace muster::engine {

// The program that runs the command instead of the native engine, or an empty path if the native
// engine runs it. With --engine auto, the transformers engine is chosen for a GPU, a 16-bit dtype,
// a flag or request kind that the native engine lacks, or a model that it cannot read.
//
// Fails when the command needs the transformers engine and that is excluded or not installed.
Result<Path> choose_engine(const CommandLine& command);

}  // namespace muster::engine
