#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "eval/data_source.h"

// The sizes by which an incomplete copy of a benchmark in --data_dir is recognized.
namespace muster::eval {

// The splits of the built-in tasks, and of common lm-eval tasks whose README may state no size.
// A split may be listed more than once.
std::vector<Split> published_splits();

// The documents of one of those lm-eval tasks. 0 for any other task, also for a built-in one.
int64_t lm_eval_documents(const std::string& task);

}  // namespace muster::eval
