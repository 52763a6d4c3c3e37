#pragma once

#include <set>
#include <string>
#include <vector>

#include "base/json.h"
#include "base/result.h"
#include "eval/files/settings.h"
#include "eval/files/table.h"
#include "eval/task_data.h"
#include "eval/tasks/task.h"

namespace muster::client {

// Whether a word of --tasks names a file: it has a slash, or the extension of a data file.
bool names_benchmark_file(const std::string& word);

// The rows of a file in any format that a benchmark may have, before its columns have a meaning.
// Errors name the file.
Result<eval::files::Table> read_file_table(const std::string& path,
                                           const eval::files::Settings& settings);

struct Benchmarks {
  std::vector<eval::TaskData> tasks;  // One per file, in the same order.
  std::vector<std::string> notes;     // How the files were read, one line each.
  std::set<std::string> prompts;      // The files' prompt templates, with "" for the default.
};

// Reads benchmark files with their task files and few-shot files
// (docs/reference/benchmark-files.md). `overrides` is an object whose keys replace those of the
// task files. Errors name the file.
Result<Benchmarks> read_benchmarks(const std::vector<std::string>& paths, const Json& overrides,
                                   const eval::TaskOptions& options,
                                   const eval::files::ColumnUse& use = {});

}  // namespace muster::client
