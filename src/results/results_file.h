#pragma once

#include <string>

#include "base/json.h"
#include "wire/pb.h"

namespace muster::results {

// The names that a results file carries. Jobs are identified by their weights, so two users can
// ask for one job under different names.
struct TypedNames {
  std::string model;     // As typed, without a revision.
  std::string revision;  // A branch, tag or commit; "main" if none was given, and for a directory.
  std::string adapter;   // The value of peft=, or empty.

  // lm-eval's `model_name`: an adapter takes precedence over its base model.
  [[nodiscard]] const std::string& result_name() const { return adapter.empty() ? model : adapter; }
};
// The names in the request that began the run.
TypedNames typed_names(const pb::JobRow& row);

// lm-eval's results file. Whatever lm-eval does not have is under "muster". `task_hashes` is empty,
// as in lm-eval without --log_samples. `configs` has the entries of the run's manifest by task;
// without one, a built-in task has the catalog's and an uploaded task a minimal one.
// For a run that is not done, lm-eval's keys hold only the complete scores.
Json results_json(const pb::JobRow& row, const TypedNames& names, const Json& configs = {});
Json results_json(const pb::JobRow& row);

// The --model_args that select exactly this run's model.
std::string model_args(const pb::JobRow& row);
// lm-eval's `model_name_sanitized`: each run of the characters <>:"/\|?*[] becomes "__".
std::string folder_name(const std::string& model);

}  // namespace muster::results
