#pragma once

#include <string>

#include "base/file.h"

namespace muster::cli {

// Writes a shell script into a LocalRunFolder that repeats this `muster run`, with its directory
// and the variables of its setup. It is empty for other commands, and if it might have a
// credential.
void record_resume_command(const Path& folder);

// One short line: that script, or else a call of it. Empty if there is none.
std::string read_resume_command(const Path& folder);

}  // namespace muster::cli
