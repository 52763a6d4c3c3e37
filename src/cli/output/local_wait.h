#pragma once

#include <string>

namespace muster::cli {

// Rewords a job's reason to wait for a local run. Routine steps between the parts of the temporary
// pool become empty. A fault keeps its cause, and an unknown reason stays as it is.
std::string local_wait_words(const std::string& reason);

}  // namespace muster::cli
