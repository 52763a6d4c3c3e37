#pragma once

#include <CLI/CLI.hpp>
#include <string>

// What an experiment keeps of its command line.
namespace muster::cli {

struct RecordedCommand {
  std::string text;  // For a shell, without credentials and without the flags that reach a pool.
  // Equal for repetitions of a command in one directory. Flags that only affect its output do not
  // count, and a file of questions counts by its name and contents, wherever it lies.
  std::string key;
  // Equal for commands that submit the same runs. Unlike `key`, it always covers --force and the
  // models.
  std::string resume_key;
  bool continues = false;  // It adds its runs to the experiment, instead of replacing them.
};

// `command` is a parsed subcommand. Commands with the same MUSTER_SERIES share a key even if their
// models differ, and MUSTER_SERIES_CONTINUES sets `continues`. The Trainer callback sets both.
RecordedCommand recorded_command(const CLI::App& command);

// The value of a flag, with "..." in the place of tokens, of a URL's password and query, and of the
// values of this process's secret variables. In a list of settings, such as --model_args, it also
// replaces the values of keys such as api_key and headers.
std::string without_credentials(const std::string& flag, std::string value);

}  // namespace muster::cli
