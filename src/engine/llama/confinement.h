#pragma once

#include <string>
#include <vector>

#include "base/file.h"
#include "base/result.h"

namespace muster::engine::llama {

// Those of "Landlock" and "seccomp" that this kernel offers.
std::vector<std::string> available_confinement();

// Restricts this process for good, as far as the kernel can. It may then read only `readable` and
// the system's libraries, and write only to GPUs, to descriptors that are open, and in the folder
// `temporary` unless that is empty. It cannot open a connection, start a program or signal another
// process.
Status confine(std::vector<Path> readable, const Path& temporary = {});

}  // namespace muster::engine::llama
