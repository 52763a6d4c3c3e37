#pragma once

#include <optional>
#include <set>
#include <span>
#include <string>
#include <vector>

#include "base/json.h"
#include "base/result.h"
#include "eval/files/documents.h"
#include "eval/files/settings.h"
#include "eval/files/table.h"
#include "eval/task_data.h"
#include "eval/tasks/task.h"

namespace muster::client {

// Whether a word of --tasks names a file: it has a slash, or the extension of a data file.
bool names_benchmark_file(const std::string& word);

// The rows of a file in any format that a benchmark may have, before its columns have a meaning.
// With `images`, it applies take_images(), and stores them there. Errors name the file.
Result<eval::files::Table> read_file_table(const std::string& typed,
                                           const eval::files::Settings& settings,
                                           eval::ImageMap* images = nullptr);

// A file with its task file and its few-shot file (docs/reference/benchmark-files.md).
struct BenchmarkFile {
  std::string typed;  // Its word of --tasks.
  std::string name;   // Of its task.
  eval::files::Settings settings;
  eval::files::FileDocuments documents;
  std::optional<eval::files::FileDocuments> examples{};  // None: they come from the file itself.
  std::vector<std::string> notes{};                      // How it was read, one line each.
  bool sends_columns = false;                            // Its kept columns go to a pool.

  [[nodiscard]] bool has_images() const {
    return documents.has_images || (examples && examples->has_images);
  }
};

// Reads each file once, because it may be a pipe. `overrides` is an object whose keys replace those
// of the task files. `has_chat_template` is as in Settings. Errors name the file.
Result<std::vector<BenchmarkFile>> read_benchmark_files(const std::vector<std::string>& paths,
                                                        const Json& overrides,
                                                        bool has_chat_template,
                                                        const eval::files::ColumnUse& use);

struct Benchmarks {
  std::vector<eval::TaskData> tasks;  // One per file, in the same order.
  std::vector<std::string> notes;     // Those of the files and of their tasks.
  std::set<std::string> prompts;      // The files' prompt templates, with "" for the default.
};

// The files' tasks, with prepared images. They can be built several times, with and without a chat
// template.
Result<Benchmarks> build_benchmarks(std::span<const BenchmarkFile> files,
                                    const eval::TaskOptions& options);

}  // namespace muster::client
