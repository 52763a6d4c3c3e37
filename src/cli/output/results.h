#pragma once

#include <string>
#include <vector>

#include "wire/pb.h"

namespace muster::cli {

// An ended job as lm-eval shows it: the line about the model, then the table, with our column
// `votes` after Stderr.
std::string results_table(const pb::JobRow& row);
// The lines below that table.
std::vector<std::string> table_notes(const pb::JobRow& row);

// After a limit or a subset: how long a full run would take, and what a limit cannot tell. These
// lines go to stderr, because the time differs between runs with equal scores.
std::vector<std::string> partial_run_advice(const pb::JobRow& row);

}  // namespace muster::cli
