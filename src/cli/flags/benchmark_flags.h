#pragma once

#include <CLI/CLI.hpp>
#include <optional>
#include <string>
#include <vector>

#include "base/json.h"
#include "base/result.h"
#include "client/benchmark_file.h"
#include "client/job_request.h"
#include "client/response_file.h"
#include "eval/files/column_use.h"
#include "eval/task_data.h"
#include "eval/tasks/task.h"

// The command-line side of a user's benchmark files (docs/reference/benchmark-files.md).
namespace muster::cli {

struct BenchmarkFlags {
  Json settings = Json::object();  // The flags that were given, as keys of a task file.
  eval::files::ColumnUse use;
};

// `flags` must outlive `command`.
void add_benchmark_flags(CLI::App& command, BenchmarkFlags& flags);

// Those of them that also apply to a table of responses, and --response_column.
void add_response_flags(CLI::App& command, client::ResponseFormat& format);

// The words of --tasks, by what they name.
struct TaskWords {
  std::vector<std::string> files, built_in;
  std::vector<std::string> divergence;  // kl_divergence, and the files with that --task_type.
};

// kInvalidArgument if a flag for benchmark files was given and no word names a file.
Result<TaskWords> split_task_words(const std::vector<std::string>& words,
                                   const BenchmarkFlags& flags);

// The options of the run that change the requests of a task.
eval::TaskOptions task_options_of(const client::RunOptions& run);

CLI::Option* add_image_column_flag(CLI::App& command,
                                   std::optional<std::vector<std::string>>& columns);

// As client::build_benchmarks(), and prints the notes.
Result<client::Benchmarks> build_with_notes(std::span<const client::BenchmarkFile> files,
                                            const eval::TaskOptions& options);

// The tasks of TaskWords::divergence. It also reports how their files were read.
Result<std::vector<eval::TaskData>> load_divergence_tasks(const std::vector<std::string>& words,
                                                          BenchmarkFlags flags,
                                                          const eval::TaskOptions& options);

}  // namespace muster::cli
