#pragma once

#include <filesystem>
#include <string>
#include <vector>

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
// whose `check` command exits with 78 is skipped. The search starts Python and runs once per
// process.
FoundProgram find_python_program(const PythonProgram& wanted);

// The folders of that search, in its order.
std::vector<std::filesystem::path> python_program_folders(const char* environment);

}  // namespace muster
