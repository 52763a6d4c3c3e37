#pragma once

#include <string>

#include "wire/pb.h"

namespace muster::cli {

// Rewords a job's reason to wait for a local run, by its cause. Routine steps between the parts of
// the temporary pool become empty. A fault keeps its error, and any other reason stays as it is.
std::string local_wait_words(const pb::JobRow& row);

}  // namespace muster::cli
