#pragma once

#include <cstddef>
#include <cstdint>
#include <span>

#include "cli/output/screen_text.h"
#include "muster/v1/pages.pb.h"
#include "wire/pb.h"

namespace muster::cli {

// `muster jobs` on a terminal: a line for each of the caller's experiments, and for each run that
// is in none. It has the latest 20 and those in progress, and returns the number of the others.
size_t add_experiment_list(std::span<const pb::Experiment> experiments, const pb::JobList& runs,
                           int64_t now_ms, ScreenText& screen);

}  // namespace muster::cli
