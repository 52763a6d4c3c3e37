#pragma once

#include <CLI/CLI.hpp>
#include <string>
#include <vector>

#include "base/result.h"
#include "client/job_request.h"

// --num_fewshot, which takes one number or a number for each task (docs/reference/tasks.md).
namespace muster::cli {

// Declares the flag under `names`. Parsing sets `run.num_fewshot` and the option `task_fewshot`,
// so `run` must outlive `command`.
CLI::Option* add_fewshot_flag(CLI::App& command, const std::string& names, client::RunOptions& run);

// The words of --tasks, by the job that runs them.
struct TaskSources {
  std::vector<std::string> built_in, lm_eval;
  std::vector<std::string> files;  // Their paths and their tasks' names.
};

// The values of pb::JobRequest.task_fewshot. An upload of files already has its examples.
struct JobShots {
  std::string built_in, lm_eval;
};

// Gives each job the names of --num_fewshot that concern it. lm-eval gets and checks all unknown
// names. kInvalidArgument: a name is unknown, and the command has no task of lm-eval.
Result<JobShots> divide_task_fewshot(const client::RunOptions& run, const TaskSources& sources);

}  // namespace muster::cli
