#pragma once

#include <string>
#include <vector>

#include "base/result.h"

namespace muster::cli {

struct ModelList {
  std::vector<std::string> models;   // At least one, and none twice.
  std::vector<std::string> notes;    // For the user, one line each.
  std::vector<std::string> typed{};  // The same models in the order of their summary.
};

// The models that the values of --llm_name and --revisions stand for.
//
// A word is a model, several separated by commas, or a pattern of directories such as
// "run/checkpoint-*". Among several matches, files other than GGUF files are skipped with a note.
// So are vision projectors. The parts of a split GGUF file are one model.
// With `revisions`, every word must be a Hub name and stands for NAME@REVISION for each of them.
//
// `models` are as from in_table_order(), and `typed` as from results::in_baseline_order(). The
// first model of a ranking stays the first of both, unless a pattern has matched it.
//
// kNotFound: a pattern matches no directory. kInvalidArgument: `revisions` cannot be applied.
Result<ModelList> list_models(const std::vector<std::string>& words,
                              const std::vector<std::string>& revisions, bool is_varied = false);

// The order of a sweep's jobs, and of its rows for programs. Names that differ only in their
// numbers are put in numerical order, at the place of the first of them. Other names keep their
// order. The first model stays first if it is the baseline of a ranking: with `is_varied`, or if a
// model is quantized by its name. `models` is not empty.
std::vector<std::string> in_table_order(const std::vector<std::string>& models, bool is_varied);

}  // namespace muster::cli
