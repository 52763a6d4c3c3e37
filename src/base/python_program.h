#pragma once

#include <chrono>
#include <filesystem>
#include <string>
#include <vector>

#include "base/child_process.h"
#include "base/json.h"

namespace muster {

// A console script of muster's Python package that requires optional packages.
struct PythonProgram {
  const char* program;      // "muster-engine-vllm"
  const char* variable;     // Names the program; an empty value disables it.
  const char* environment;  // The folder name of its virtual environment.
};

struct FoundProgram {
  std::filesystem::path program;  // Empty if it is not installed.
  std::string conflict;           // The unsupported versions, if they are the reason.
};

// Without the variable, the search order is: beside this program, the environment of an image
// (../lib/muster/ENVIRONMENT), that of a source tree (../../deps/ENVIRONMENT), and PATH. A program
// whose `check` command exits with 78 is skipped. The search may start Python, and runs once per
// process.
FoundProgram find_python_program(const PythonProgram& wanted);

// The folders of that search, in its order.
std::vector<std::filesystem::path> python_program_folders(const char* environment);

struct DependencyStates {
  std::string digest;
  std::chrono::system_clock::time_point last_change;
};

// Of an array of paths. The digest changes when one of the files changes, appears or disappears.
DependencyStates states_of_dependencies(const Json& paths);

// Like run_child(), for a command of muster's Python programs that only inspects the installation.
// The program lists the files that its output depends on (python/muster/chat/dependencies.py).
// While those and Python's variables are unchanged, the output comes from the user's cache folder.
Result<ChildOutput> run_python_query(ChildOptions options, const CaptureOptions& capture = {});

}  // namespace muster
