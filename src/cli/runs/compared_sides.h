#pragma once

#include <optional>
#include <string>
#include <vector>

#include "base/result.h"
#include "cli/runs/run_store.h"
#include "results/comparison/run_comparison.h"
#include "results/comparison/unchecked_tasks.h"
#include "results/summary/model_result.h"

// Decides which jobs the arguments of `muster compare` stand for
// (docs/reference/comparisons.md#name-the-runs). It reads only from the stores.
namespace muster::cli {

// The jobs that one argument stands for, with their readers. There is at least one.
using ComparedRun = std::vector<results::RunItems>;
using ComparedModels = std::vector<results::ModelResult>;

// A run, or the finished runs of a model, of which the other side selects some.
struct ComparedSide {
  std::string text;
  RunStore* store = nullptr;             // Null for files.
  ComparedRun parts{};                   // Empty for a model.
  std::vector<pb::JobRow> candidates{};  // At least one.
  std::string loss{};                    // As from missing_runs_note().
  bool is_model = false;
};

struct SideRequest {
  std::string task{};     // Of a model's runs, those that share this task are chosen. May be empty.
  std::string grading{};  // The name for client::show_grading().
  bool is_gate = false;   // It is then an error if a name lacks one of its jobs.
  bool names_jobs = false;  // A note says which job a model stands for.
};

struct FoundModels {
  ComparedModels models;  // At least two, and more only for an experiment.
  results::UncheckedTasks unchecked{};
};

// As look_up(). `is_short` is set as in FoundRuns, also if the result is an error.
Result<ComparedSide> find_compared_side(RunStore& store, const std::string& text, bool& is_short);

Result<FoundModels> models_of_sides(ComparedSide a, ComparedSide b, const SideRequest& request);

// An empty name is the latest experiment. A training has a model for each checkpoint.
// kInvalidArgument: it has only one model.
Result<FoundModels> models_of_experiment(RunStore& store, const std::string& name,
                                         const SideRequest& request);

// A run's finished tasks. kNotFound: an earlier release has kept no items.
Result<results::RunItems> open_compared_job(RunStore& store, const RunName& name);

}  // namespace muster::cli
