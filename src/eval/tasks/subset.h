#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <string>
#include <vector>

#include "base/json.h"
#include "base/result.h"
#include "eval/task_data.h"

// The questions that --subset takes (docs/reference/subsets.md). Stored runs are compared by their
// questions, so the order must never change.
namespace muster::eval {

// The questions of one task.
struct Stratum {
  // The task's name. Without it, the translations of a benchmark would all get the same rows, and
  // their group's standard error would be too small.
  std::string salt;
  std::vector<int64_t> first_rows;  // The doc_id of each question's first row.
};

// Draws `count` questions in all, or every one if there are fewer. Returns for each stratum which
// of its questions are drawn. A larger count draws a superset.
//
// A hash orders the n questions of a stratum, and the k-th gets the position (k + u) / n, where u
// is a hash of the salt between 0 and 1. The lowest positions are drawn. A stratum thus gets its
// proportional share, rounded up or down at random, and all questions are about equally likely.
// The plain mean of the sample therefore estimates the whole, even if some strata get nothing.
std::vector<std::vector<bool>> draw_questions(std::span<const Stratum> strata, size_t count);

Json to_json(const Subset& subset);
// kDataLoss unless it is a result of to_json().
Result<Subset> subset_from_json(const Json& json);

}  // namespace muster::eval
